package dpkg

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
)

// Manager answers questions about the packages of this machine, and changes them. It reads the database once and
// answers from memory until Forget is called. It is safe for concurrent use. The zero value is ready to use.
type Manager struct {
	// LockTimeout is how long to wait for the locks of apt and dpkg; 30 s if zero. Locks are never removed.
	LockTimeout time.Duration

	mu    sync.Mutex
	arch  string
	fresh bool // the cached answers were compared with the host since Forget
	db    *database
	dbErr error
	// dbStamp and aptStamp describe the files from which db and the simulations were made.
	dbStamp, aptStamp string
	simulated         map[host.PackageChange]host.PackageSimulation
	possible          []host.PackageChange // installations that apt can do together without a removal
	causes            causes
	debs              map[string]string // the files that ChangeWithDebs is installing, by package
	replacing         map[string]bool   // the packages that the running Change has yet to unpack, whatever their version
	refreshed         time.Time         // when this run fetched the package lists
	notFetched        error             // why it could not fetch all of them
	automatic         map[string]bool   // the packages that apt counts as installed for others; nil until it is asked for
}

// Package returns the state of one package. An invalid name is a fault with the code invalid.
func (m *Manager) Package(ctx context.Context, name string) (host.PackageState, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	e, db, err := m.find(ctx, name)
	if err != nil {
		return host.PackageState{}, err
	}
	providers := slices.Clone(db.providers[pkgdb.BaseName(name)])
	if e == nil {
		isVirtual := len(providers) > 0 && m.isVirtual(ctx, name)
		return host.PackageState{Virtual: isVirtual, Providers: providers}, nil
	}
	s := host.PackageState{
		Known: true, Installed: e.installed(), Version: e.version, Status: e.statusWords(), Held: e.held(),
		Architecture: e.arch, Half: e.half(), Providers: providers, Automatic: e.installed() && m.isAutomatic(e), SnapStub: e.snapStub,
	}
	if e.installed() {
		s.HalfNeeds, err = m.halfNeeds(ctx, e)
	}
	return s, err
}

// isVirtual reports whether apt knows that no package has a name. dpkg cannot tell, because one
// package may provide the name of another, as base-files does for usr-is-merged.
func (m *Manager) isVirtual(ctx context.Context, name string) bool {
	install := keyOf(host.PackageChange{Name: name})
	if _, known := m.simulated[install]; !known {
		_ = m.simulateAll(ctx, []host.PackageChange{install}) // Simulate reports the error
	}

	reason := m.simulated[install].Reason
	return reason != nil && reason.Code == fault.Virtual
}

// Compare orders two versions, as the function of the same name does.
func (m *Manager) Compare(a, b string) (int, error) { return Compare(a, b) }

// Forget has the next question look whether something changed. If so, the cached answers are dropped.
func (m *Manager) Forget() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fresh = false
}

// forget drops the cached database and simulations.
func (m *Manager) forget() {
	m.fresh, m.db, m.dbErr, m.simulated, m.possible, m.automatic = false, nil, nil, nil, nil, nil
}

// refreshCaches drops the cached answers that may be outdated.
func (m *Manager) refreshCaches() {
	db, apt := stampOf(databaseFiles()...), stampOf(aptFiles()...)
	if db == "" || db != m.dbStamp || m.dbErr != nil {
		m.forget()
	}
	if apt == "" || apt != m.aptStamp {
		m.simulated, m.possible, m.automatic = nil, nil, nil
	}
	m.fresh, m.dbStamp, m.aptStamp = true, db, apt
}

// database returns dpkg's database. It reads it only if it has changed. It caches an error too, so that every resource
// gets the same answer.
func (m *Manager) database(ctx context.Context) (*database, error) {
	if !m.fresh {
		m.refreshCaches()
	}
	if m.db == nil && m.dbErr == nil {
		db, err := query(ctx)
		if ctx.Err() != nil && err != nil {
			return nil, err
		}
		m.db, m.dbErr = db, err
	}
	return m.db, m.dbErr
}

// find returns the entry for a name, or nil if dpkg does not know it.
func (m *Manager) find(ctx context.Context, name string) (*entry, *database, error) {
	base, arch, err := splitName(name)
	if err != nil {
		return nil, nil, err
	}
	db, err := m.database(ctx)
	if err != nil {
		return nil, nil, err
	}
	e, err := db.find(base, arch, func() (string, error) { return m.native(ctx) })
	return e, db, err
}

// native returns the architecture that dpkg was built for.
func (m *Manager) native(ctx context.Context) (string, error) {
	if m.arch != "" {
		return m.arch, nil
	}
	a, err := run(ctx, true, "dpkg", "--print-architecture")
	if err != nil {
		return "", err
	}
	arch := strings.TrimSpace(a.out)
	if a.exit != 0 || arch == "" {
		return "", fault.New(fault.Unavailable, "dpkg --print-architecture failed with status %d", a.exit)
	}
	m.arch = arch
	return arch, nil
}

func (m *Manager) lockTimeout() time.Duration { return cmp.Or(m.LockTimeout, 30*time.Second) }
