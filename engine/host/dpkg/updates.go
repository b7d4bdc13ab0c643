package dpkg

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
)

// ListsTime returns when the security lists were last known to be current, or zero if there are no package lists.
func (*Manager) ListsTime() time.Time { return pkgdb.Dpkg{}.ListsTime() }

// UpdatesStamp returns a text that changes whenever the result of Updates may. An empty one proves nothing.
func (*Manager) UpdatesStamp() string {
	lists, _ := filepath.Glob(listsDir + "/*_*") // those of a local repository are links
	return stampOf(slices.Concat(databaseFiles(), aptFiles(), lists, []string{os.Getenv("APT_CONFIG")})...)
}

// SourceErrors returns apt's messages if it cannot read its sources, and "" otherwise.
func (*Manager) SourceErrors(ctx context.Context) string {
	a, err := run(ctx, true, "apt-get", "indextargets")
	if err != nil || a.exit == 0 {
		return ""
	}
	return a.err
}

// allTargets returns the index targets of all sources, of which there must be one.
func allTargets(ctx context.Context) (string, error) {
	targets, err := indexTargets(ctx)
	if err == nil && strings.TrimSpace(targets) == "" {
		err = fault.New(fault.NotAvailable, "apt has no package sources")
	}
	return targets, err
}

// Refresh fetches the package lists. Unlike apt, it fails if a repository cannot be reached.
func (m *Manager) Refresh(ctx context.Context, allowReleaseInfoChange bool) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, err := allTargets(ctx); err != nil {
		return err
	}
	var options []string
	if allowReleaseInfoChange {
		options = []string{"--allow-releaseinfo-change"}
	}
	if m.refresh(ctx, options...); m.notFetched == nil {
		_ = pkgdb.Dpkg{}.RecordFetch() // without it, the lists only look older
	}
	return m.notFetched
}

// Updates returns the installed packages that have a newer candidate or a newer version in a security list, sorted by name. It writes
// nothing. It fails if the list of a source was not fetched, since that source may have updates.
func (m *Manager) Updates(ctx context.Context) (updates []drift.Update, notes []string, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	inv, err := m.inventory(ctx)
	if err != nil {
		return nil, nil, err
	}

	for _, name := range slices.Sorted(maps.Keys(inv.entries)) {
		if u, hidden := inv.hiddenFix(name); hidden {
			updates = append(updates, u)
		} else if u := inv.update(name, inv.policies[name].candidate); older(u.From, u.To) {
			updates = append(updates, u)
		}
	}
	return updates, inv.limits(), nil
}

// inventory is the installed packages and what the package lists offer for them, by apt's names.
type inventory struct {
	db       *database
	entries  map[string]*entry
	policies map[string]policy
	security map[string]bool // by package list
	phased   map[string]bool // the packages whose candidate apt does not yet install on this machine
	targets  string          // as indexTargets returns them
	skipped  []string        // the sources that have no list for this machine
}

// present returns the installed and half-installed packages by apt's names.
func (m *Manager) present(ctx context.Context) (map[string]*entry, *database, error) {
	m.fresh = false
	db, err := m.database(ctx)
	if err != nil {
		return nil, nil, err
	}
	native, err := m.native(ctx)
	entries := map[string]*entry{}
	for _, es := range db.byName {
		for _, e := range es {
			if e.installed() || e.half() {
				entries[strings.TrimSuffix(strings.TrimSuffix(e.full(), ":all"), ":"+native)] = e
			}
		}
	}
	return entries, db, err
}

// inventory asks apt about all installed packages and some more.
func (m *Manager) inventory(ctx context.Context, more ...string) (*inventory, error) {
	targets, err := allTargets(ctx)
	if err != nil {
		return nil, err
	}
	unfetched, skipped := missingLists(targets)
	if unfetched != nil {
		return nil, fault.New(ListsMissing, "apt has no package list for %s; run apt-get update", joinNames(unfetched))
	}
	inv := &inventory{targets: targets, skipped: skipped}
	if inv.entries, inv.db, err = m.present(ctx); err != nil {
		return nil, err
	}
	names := slices.Sorted(maps.Keys(inv.entries))
	out, err := askPolicy(ctx, slices.Concat(names, more)...)
	if err != nil {
		return nil, err
	}
	inv.policies = parsePolicies(out)
	if out, err = askPolicy(ctx); err != nil {
		return nil, err
	}
	inv.security = parseSecurityLists(out)
	return inv, inv.askPhasing(ctx)
}

// askPhasing lets apt decide which phased updates are for this machine. That depends on the machine ID and on apt's configuration.
func (inv *inventory) askPhasing(ctx context.Context) error {
	inv.phased = map[string]bool{}
	for name, e := range inv.entries {
		p := inv.policies[name]
		if o, _ := p.offer(p.candidate); o.phased && older(e.version, p.candidate) && !p.fixes(e.version, p.candidate, inv.security) {
			inv.phased[name] = true
		}
	}
	if len(inv.phased) == 0 {
		return nil
	}
	a, err := simulateCommand(ctx, nil, "dist-upgrade")
	for _, s := range parseSteps(a.out) {
		if !s.remove {
			delete(inv.phased, s.name)
		}
	}
	return err
}

// hiddenFix returns the security update of a package that apt does not choose, if there is one.
func (inv *inventory) hiddenFix(name string) (drift.Update, bool) {
	p := inv.policies[name]
	u := inv.update(name, p.hiddenFix(inv.entries[name].version, inv.security))
	u.HeldBack = "apt prefers " + cmp.Or(p.candidate, "no version") + " because of a pin or APT::Default-Release; see apt-cache policy " + name
	return u, u.To != ""
}

// limits returns why the machine may need updates that the package lists do not show.
func (inv *inventory) limits() (notes []string) {
	if len(inv.security) == 0 && !hasSecurityList(inv.targets) {
		notes = append(notes, "no package list is from a security repository, so no update counts as a security update")
	}
	if len(inv.skipped) > 0 {
		notes = append(notes,
			"apt skips "+joinNames(inv.skipped)+": the repository lacks the component or the architecture")
	}
	var kernels, orphans []string
	tracked := false
	for _, name := range slices.Sorted(maps.Keys(inv.entries)) {
		if release := pkgdb.KernelRelease(name); release != "" {
			kernels = append(kernels, release)
		} else if strings.HasPrefix(name, "linux-image-") {
			tracked = true
		}
		if !inv.policies[name].maintains(inv.entries[name].version) && name != "gyrum" && name != "gyrum-hub" {
			orphans = append(orphans, name)
		}
	}
	orphans = slices.DeleteFunc(orphans, func(name string) bool { // each kernel release has packages of its own, which repositories drop
		return slices.ContainsFunc(kernels, func(release string) bool { return pkgdb.OfKernel(name, release) })
	})
	if len(orphans) > 0 {
		notes = append(notes,
			"no repository has the installed or a newer version of "+joinNames(orphans)+", so their updates are unknown")
	}
	if len(kernels) > 0 && !tracked {
		notes = append(notes, "new kernels are not counted or installed without a metapackage such as linux-image-amd64")
	}
	return notes
}

// update describes the change of a package to a version.
func (inv *inventory) update(name, to string) drift.Update {
	u := drift.Update{Name: name, To: to}
	if e := inv.entries[name]; e != nil {
		u.From, u.Security = e.version, inv.policies[name].fixes(e.version, to, inv.security)
		u.Security = u.Security && to != drift.NoVersion
		if e.held() && e.version != to {
			u.HeldBack = "on hold"
		} else if inv.phased[name] && to == inv.policies[name].candidate {
			u.HeldBack = "a phased update"
		}
	}
	return u
}
