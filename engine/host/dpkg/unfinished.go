package dpkg

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
)

// Interrupted reports whether a run of dpkg was interrupted and nobody has completed it. dpkg leaves the changes of such a
// run in updates/, or packages with triggers that were not processed. It is false while dpkg or apt runs.
func (m *Manager) Interrupted(ctx context.Context) (bool, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	db, err := m.database(ctx)
	if err != nil {
		return false, err
	}
	return (interrupted() || db.triggers) && !Running(), nil
}

// interrupted reports whether dpkg's folder for the changes of an unfinished run contains any.
func interrupted() bool {
	names, err := os.ReadDir(filepath.Join(AdminDir(), "updates"))
	if err != nil {
		return false
	}
	return slices.ContainsFunc(names, func(n os.DirEntry) bool { return strings.Trim(n.Name(), "0123456789") == "" })
}

// Running reports whether another process works with dpkg: it then has this lock. Without the right to open the file,
// nobody can tell, and the result is false.
func Running() bool { return pkgdb.Dpkg{}.Busy() }

// halfNeeds returns the packages that an installed one needs, directly or not, and that dpkg left between two states,
// each with its status. Recommended packages count too, since apt installs them in the same run.
func (m *Manager) halfNeeds(ctx context.Context, e *entry) ([]string, error) {
	db, err := m.database(ctx)
	if err != nil || len(db.half) == 0 || Running() {
		return nil, err
	}
	if db.needs == nil {
		if db.needs, err = queryNeeds(ctx); err != nil {
			return nil, err
		}
	}
	var half []string
	seen := map[string]bool{e.name: true}
	for open := []string{e.name}; len(open) > 0; open = open[1:] {
		for _, name := range db.needs[open[0]] {
			if seen[name] {
				continue
			}
			seen[name] = true
			open = append(open, name)
			for _, other := range db.byName[name] {
				if other.half() {
					half = append(half, other.name+" ("+other.statusWords()+")")
				}
			}
		}
	}
	slices.Sort(half)
	return half, nil
}

// unfinished reports whether apt may refuse to work until repair has run.
func (db *database) unfinished() bool { return len(db.half) > 0 || db.triggers || interrupted() }

// repair completes what an interrupted run has left behind. Before that, apt refuses to work or leaves packages as they
// are that only others need. A package that fails again stays as it is; the changes that need it will say so.
func (m *Manager) repair(ctx context.Context, changes []host.PackageChange) error {
	db, err := m.database(ctx)
	if err != nil || !db.unfinished() {
		return err
	}
	if err := m.configurePending(ctx); err != nil {
		return err
	}
	if db, err = m.database(ctx); err != nil {
		return err
	}
	// Files of such a package may be missing. With other arguments, apt would keep it so or remove what needs it.
	isBroken := func(e *entry) bool {
		leaves := slices.ContainsFunc(changes, func(c host.PackageChange) bool { return c.Absent && target{PackageChange: c, entry: e}.is(e.name) })
		return e.needsReinstall() && !leaves
	}
	for range 2 { // a package can only be unpacked again once the others have what it needs
		for _, e := range db.half {
			if isBroken(e) {
				if err := m.reinstall(ctx, e); err != nil {
					return err
				}
			}
		}
		if db, err = m.database(ctx); err != nil || len(db.half) == 0 {
			return err
		}
		if err := m.apt(ctx, "--fix-broken", "install"); err != nil { // a package was unpacked before what it needs
			return err
		}
		if db, err = m.database(ctx); err != nil || !slices.ContainsFunc(db.half, isBroken) {
			return err
		}
	}
	return nil
}

// configurePending replays dpkg's journal and configures the unpacked packages that can be.
func (m *Manager) configurePending(ctx context.Context) error {
	a, err := m.change(ctx, "dpkg", "--force-confdef", "--force-confold", "--configure", "-a")
	m.forget()
	if err != nil {
		return err
	}
	if interrupted() {
		return fault.New(fault.Failed, "dpkg was interrupted earlier and dpkg --configure -a does not complete it: %s", lastLines(a.err))
	}
	return nil
}

// reinstall unpacks a package again, in its newest version if the repositories do not have its own any more. A package
// that was installed for others stays marked so.
func (m *Manager) reinstall(ctx context.Context, e *entry) error {
	marked, err := run(ctx, true, append([]string{"apt-mark"}, aptOptions([]string{"showauto", "--", e.full()})...)...)
	if err == nil {
		err = m.apt(ctx, "--reinstall", "install", "--", e.full()+"="+e.version)
	}
	if err == nil {
		var db *database
		if db, err = m.database(ctx); err == nil && slices.ContainsFunc(db.half, func(h *entry) bool { return h.full() == e.full() && h.needsReinstall() }) {
			err = m.apt(ctx, "--reinstall", "install", "--", e.full())
		}
	}
	if err == nil && strings.TrimSpace(marked.out) != "" {
		_, err = m.change(ctx, append([]string{"apt-mark"}, aptOptions([]string{"auto", "--", e.full()})...)...)
	}
	return err
}

// apt runs an apt-get that removes nothing. Whether it did what it should shows in the database.
func (m *Manager) apt(ctx context.Context, args ...string) error {
	defer m.forget()
	_, err := m.change(ctx, slices.Concat([]string{"apt-get"}, aptOptions(unattended, m.lockOptions()), []string{"--no-remove"}, args)...)
	return err
}
