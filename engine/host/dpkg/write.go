package dpkg

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
)

// changing is one call of Change.
type changing struct {
	*Manager
	mayRemove []string
	results   []host.PackageResult
}

// Change installs and removes packages, if possible in one transaction. Changed configuration files stay as the host has
// them, and those of a removed package stay too.
//
// Change refuses what would remove a package that is not in mayRemove, downgrade a package that no exact version asks for,
// or change a held one without a declared hold. If the changes are not possible together, it makes each half of them on its own. It fetches the
// package lists once in a run, if they lack a package or are older than the host's sources. Before all that, it completes
// what an interrupted run of dpkg has left behind.
func (m *Manager) Change(ctx context.Context, changes []host.PackageChange, mayRemove ...string) []host.PackageResult {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := &changing{Manager: m, mayRemove: mayRemove, results: make([]host.PackageResult, len(changes))}
	for i := range c.results {
		c.results[i].Changed = []string{}
	}
	m.replacing = map[string]bool{}
	defer clear(m.replacing)
	for _, change := range changes {
		m.replacing[change.Name] = change.Reinstall || m.debs[change.Name] != ""
	}
	m.fresh = false
	before, err := m.database(ctx)
	if err != nil {
		c.failAll(err)
		return c.results
	}
	if err := m.repair(ctx, changes); err != nil {
		c.failAll(err)
	} else {
		c.release(ctx, changes)
		c.changeAll(ctx, changes)
		c.mark(ctx, changes)
	}
	after, err := m.database(ctx)
	if err != nil {
		c.failAll(err)
		return c.results
	}
	names := baseNames(changes)
	for _, changed := range difference(before, after) {
		name, _, installed := strings.Cut(changed, "=")
		if !installed {
			name = strings.TrimSuffix(name, "-")
		}
		r := &c.results[m.causes.owner(name, names)]
		r.Changed = append(r.Changed, changed)
	}
	return c.results
}

// failAll sets an error for every change that has none.
func (c *changing) failAll(err error) {
	for i := range c.results {
		c.results[i].Err = cmp.Or(c.results[i].Err, err)
	}
}

// changeAll makes all changes that have something to do.
func (c *changing) changeAll(ctx context.Context, changes []host.PackageChange) {
	var open []target
	for i, change := range changes {
		t, err := c.target(ctx, i, change)
		switch {
		case err != nil:
			c.results[i].Err = err
		case t.done():
		case t.Version != "" && !t.Downgrade && t.entry != nil && t.entry.installed() && older(t.Version, t.entry.version):
			c.results[i].Err = fault.New(fault.Invalid, "%s is installed in version %s, and a downgrade to %s was not requested", t.Name,
				t.entry.version, t.Version)
		case t.Absent && t.entry.flag == "reinstreq":
			c.perform(ctx, []target{t}) // apt insists on reinstalling such a package first, but dpkg can remove it
		default:
			open = append(open, t)
		}
	}
	installs := slices.ContainsFunc(open, func(t target) bool { return !t.Absent })
	if installs && !c.isRefreshed() && (sourcesChanged() || !haveLists()) {
		c.refresh(ctx) // an unreachable repository must not stop packages of the others
	}
	c.perform(ctx, open)
}

// perform makes the changes in one transaction, or else each half of them on its own.
func (c *changing) perform(ctx context.Context, open []target) {
	if _, other := recommendsOf(open); other > 0 {
		c.perform(ctx, open[:other])
		c.perform(ctx, c.remaining(ctx, open[other:]))
		return
	}
	again, err := c.attempt(ctx, open)
	if again && !c.isRefreshed() {
		c.refresh(ctx)
		_, err = c.attempt(ctx, open)
	}
	open = c.remaining(ctx, open)
	if err == nil && len(open) > 0 {
		err = fault.New(fault.Failed, "apt-get reported success for %s, but dpkg's database does not show it", describe(open))
	}
	code := ""
	if err != nil {
		code = fault.Of(err).Code
	}
	if len(open) > 1 && code != fault.Busy && code != fault.Timeout && code != fault.Unavailable && ctx.Err() == nil {
		c.perform(ctx, open[:len(open)/2])
		c.perform(ctx, open[len(open)/2:])
		return
	}
	if err != nil && code != fault.Failed && c.notFetched != nil {
		err = fault.New(code, "%w; %v", err, c.notFetched)
	}
	for _, t := range open {
		c.results[t.index].Err = err
	}
}

// remaining returns the targets that are not done and have no error yet.
func (c *changing) remaining(ctx context.Context, open []target) []target {
	var left []target
	for _, t := range open {
		now, err := c.target(ctx, t.index, t.PackageChange)
		if c.results[t.index].Err = cmp.Or(c.results[t.index].Err, err); c.results[t.index].Err == nil && !now.done() {
			left = append(left, now)
		}
	}
	return left
}

// attempt makes the changes in one transaction. again reports whether fresh package lists may help.
func (c *changing) attempt(ctx context.Context, open []target) (again bool, err error) {
	if len(open) == 0 {
		return false, nil
	}
	removes := false
	if !c.isPossible(open) {
		s, err := c.simulate(ctx, open, c.mayRemove)
		if err != nil {
			return false, err
		}
		if s.reason != nil {
			return s.reason.Code == fault.NotAvailable || s.reason.Code == ListsMissing || s.reason.Code == fault.Virtual, s.reason
		}
		removes = s.removes
	}
	a, err := c.change(ctx, c.command(open, removes)...)
	c.forget()
	if err != nil {
		return false, err
	}
	if a.exit == 0 {
		for _, t := range open {
			delete(c.replacing, t.Name)
		}
		return false, nil
	}
	return downloadFailed(a.err), c.explain(ctx, open, a.err)
}

func downloadFailed(messages string) bool {
	return strings.Contains(messages, "Failed to fetch") || strings.Contains(messages, "Unable to fetch")
}

// isPossible reports whether a simulation that is still valid has shown that apt can make these changes and removes
// nothing.
func (c *changing) isPossible(open []target) bool {
	return !slices.ContainsFunc(open, func(t target) bool { return !slices.Contains(c.possible, t.key()) })
}

// command returns the command line that makes the changes. apt itself refuses to change held packages, and to remove or
// downgrade any if the options do not allow it.
func (c *changing) command(open []target, removes bool) []string {
	if t := open[0]; t.Absent && t.entry.flag == "reinstreq" {
		return []string{"dpkg", "--remove", "--force-remove-reinstreq", "--", t.entry.full()}
	}
	args := append([]string{"apt-get"}, aptOptions(unattended, c.lockOptions(), archivesOption(open))...)
	if !removes {
		args = append(args, "--no-remove")
	}
	// apt can call another build of the installed version a downgrade. The simulation has shown that no other package is downgraded.
	if slices.ContainsFunc(open, func(t target) bool { return t.Downgrade || t.replace }) {
		args = append(args, "--allow-downgrades")
	}
	return append(args, aptArguments(open)...)
}

// explain returns the error of a failed transaction. If dpkg stopped early, explain completes what it has begun. Targets
// that dpkg names as the reason get their own error, so that only the others are tried again.
func (c *changing) explain(ctx context.Context, open []target, words string) error {
	failed := fault.New(fault.Failed, "%s failed: %s", describe(open), failureText(words))
	blamed := failedPackages(words)
	if len(open) == 1 || len(blamed) == 0 {
		return failed
	}
	half := func(t target) bool { return t.entry != nil && t.entry.half() && !slices.ContainsFunc(blamed, t.is) }
	if slices.ContainsFunc(c.remaining(ctx, open), half) {
		if err := c.repair(ctx, changesOf(open)); err != nil {
			return err
		}
	}
	for _, t := range c.remaining(ctx, open) {
		if slices.ContainsFunc(blamed, t.is) {
			c.results[t.index].Err = fault.New(fault.Failed, "%s failed: %s", describe([]target{t}), failureText(wordsAbout(words, t)))
		}
	}
	return failed
}

func changesOf(open []target) []host.PackageChange {
	changes := make([]host.PackageChange, len(open))
	for i, t := range open {
		changes[i] = t.PackageChange
	}
	return changes
}

// difference lists the packages that were installed, changed, completed or removed, sorted.
func difference(before, after *database) []string {
	type state struct {
		version string
		half    bool
	}
	states := func(db *database) map[string]state {
		v := map[string]state{}
		for name, es := range db.byName {
			for _, e := range es {
				if !e.installed() && !e.half() {
					continue
				}
				key := name
				if len(es) > 1 && e.arch != "all" {
					key = e.full()
				}
				v[key] = state{e.version, e.half()}
			}
		}
		return v
	}
	old, now := states(before), states(after)
	changed := []string{}
	for name, s := range now {
		if old[name] != s {
			changed = append(changed, name+"="+s.version)
		}
	}
	for name := range old {
		if _, still := now[name]; !still {
			changed = append(changed, name+"-")
		}
	}
	slices.Sort(changed)
	return changed
}

// lockOptions limits how long apt itself waits for dpkg's locks.
func (m *Manager) lockOptions() []string {
	return []string{"-o", fmt.Sprintf("DPkg::Lock::Timeout=%.0f", m.lockTimeout().Seconds())}
}
