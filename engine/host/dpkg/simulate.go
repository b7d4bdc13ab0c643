package dpkg

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/lazy"
)

// target is a change that has something to do.
type target struct {
	host.PackageChange
	index int    // among the changes that were asked for
	entry *entry // dpkg's entry for the package, or nil
	file  string // the .deb to install, or ""
	// replace is set if the package must be unpacked even if its version is installed, because that can be another build.
	replace bool
}

// key is the change without what does not matter to a simulation.
func (t target) key() host.PackageChange { return keyOf(t.PackageChange) }

func keyOf(c host.PackageChange) host.PackageChange {
	c.Downgrade, c.Purge, c.Hold = false, false, ""
	return c
}

// simulation is what apt-get -s reports for some changes together.
type simulation struct {
	each    []host.PackageSimulation // by target
	reason  *fault.Error             // why apt or gyrum refuses the transaction
	removes bool                     // the transaction removes packages
}

// Simulate returns what apt-get -s reports for a change. The lists are sorted. If the change would fail, or if gyrum
// would refuse it, Reason has one of the codes not-available, lists-missing, virtual, held, would-remove and broken.
//
// One apt-get -s answers for all changes among others, if they are possible together. Some are possible only so: a package that others
// need can make room for one that does the same.
func (m *Manager) Simulate(ctx context.Context, change host.PackageChange, others ...host.PackageChange) (host.PackageSimulation, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	db, err := m.database(ctx)
	if err != nil {
		return host.PackageSimulation{}, err
	}
	change = keyOf(change)
	if _, known := m.simulated[change]; !known {
		together := []host.PackageChange{change}
		for _, c := range others {
			if c = keyOf(c); !slices.Contains(together, c) && m.isOrdinary(ctx, c) {
				together = append(together, c)
			}
		}
		if err := m.simulateAll(ctx, together); err != nil {
			return host.PackageSimulation{}, err
		}
	}
	s := m.simulated[change]
	if !s.OK && s.Reason.Code == Broken && db.unfinished() {
		return s, fault.New(fault.Interrupted, "dpkg did not complete an earlier run; an apply completes that first")
	}
	return s, nil
}

// isOrdinary reports whether it is worth asking apt about an installation.
func (m *Manager) isOrdinary(ctx context.Context, c host.PackageChange) bool {
	e, db, err := m.find(ctx, c.Name)
	if err != nil || e == nil {
		return err == nil && len(db.providers[c.Name]) == 0
	}
	_, err = parseVersion(c.Version)
	return !e.held() && !e.half() && (c.Version == "" || err == nil)
}

// simulateAll simulates the changes together. If that is not possible, it simulates each half of them.
func (m *Manager) simulateAll(ctx context.Context, changes []host.PackageChange) error {
	if m.simulated == nil {
		m.simulated = map[host.PackageChange]host.PackageSimulation{}
	}
	var open []target
	for i, c := range changes {
		t, err := m.target(ctx, i, c)
		switch {
		case err != nil:
			return err
		case t.done():
			m.simulated[c] = host.PackageSimulation{OK: true}
		default:
			open = append(open, t)
		}
	}
	if setting, other := recommendsOf(open); other > 0 { // the others are simulated when they are asked for
		open = slices.DeleteFunc(open, func(t target) bool { return !t.Absent && t.Recommends != setting })
	}
	s, err := m.simulate(ctx, open, nil)
	if err != nil {
		return err
	}
	if s.reason != nil && len(open) > 1 {
		changes = changesOf(open)
		if err := m.simulateAll(ctx, changes[:len(changes)/2]); err != nil {
			return err
		}
		return m.simulateAll(ctx, changes[len(changes)/2:])
	}
	for i, t := range open {
		m.simulated[t.key()] = s.each[i]
	}
	if s.reason == nil && !s.removes && len(open) > len(m.possible) {
		m.possible = changesOf(open)
	}
	return nil
}

// target returns the change with dpkg's entry for its package.
func (m *Manager) target(ctx context.Context, index int, c host.PackageChange) (target, error) {
	if c.Version != "" {
		if _, err := parseVersion(c.Version); err != nil {
			return target{}, err
		}
	}
	e, _, err := m.find(ctx, c.Name)
	return target{c, index, e, m.debs[c.Name], m.replacing[c.Name]}, err
}

// done reports whether the package is as the change wants it.
func (t target) done() bool {
	e := t.entry
	if t.Absent {
		return e == nil || !e.installed() && !e.half()
	}
	return !t.replace && e != nil && e.installed() && !e.half() && (t.Version == "" || sameVersion(t.Version, e.version))
}

// missing matches apt's errors about packages and versions that are in no package list.
var missing = lazy.Regexp(`Unable to locate package|was not found|has no installation candidate`)

// simulate has apt simulate the changes as one transaction. It may also remove the packages in mayRemove.
func (m *Manager) simulate(ctx context.Context, open []target, mayRemove []string) (simulation, error) {
	s := simulation{each: make([]host.PackageSimulation, len(open))}
	if len(open) == 0 {
		return s, nil
	}
	for _, t := range open {
		if t.Absent && t.entry.essential {
			s.refuse(fault.New(fault.WouldRemove, "%s is essential to the system; neither apt nor gyrum removes it", t.entry.name))
			return s, nil
		}
	}
	db, err := m.database(ctx)
	if err != nil {
		return s, err
	}
	args := append([]string{"apt-get", "-s"}, aptOptions(readOnly)...)
	a, err := ask(ctx, append(args, aptArguments(open)...)...)
	if err != nil {
		return s, err
	}
	steps := parseSteps(a.out)
	if m.causes == nil {
		m.causes = causes{}
	}
	m.causes.add(a.causes)
	if !cause().MatchString(a.causes) {
		if err := m.causes.derive(ctx, steps, open); err != nil {
			return s, err
		}
	}
	for i, own := range m.causes.divide(steps, open) {
		s.each[i] = classify(own, db)
	}
	s.removes = slices.ContainsFunc(steps, func(st step) bool { return st.remove })
	switch {
	case a.exit == 0 && steps.complete(open):
		s.refuse(cmp.Or(refusal(steps, db, open, mayRemove), replacement(steps, open, pkgdb.Kept(ctx))))
	case len(open) > 1 && missing().MatchString(a.err):
		s.refuse(fault.New(fault.NotAvailable, "%s", brokenText(a)))
	case len(open) > 1:
		s.refuse(fault.New(Broken, "apt cannot do all of this together: %s", brokenText(a)))
	case open[0].Reinstall:
		s.refuse(fault.New(fault.NotAvailable, "gyrum has no copy of the earlier file of %s, and no repository of this host offers it; install that file by hand",
			aptArgument(open[0].Name, open[0].Version)))
	case open[0].file != "":
		s.refuse(fault.New(Broken, "apt cannot install the file: %s", brokenText(a)))
	case !open[0].Absent:
		s.each[0] = host.PackageSimulation{}
		// apt took the name for a pattern or for a virtual package, or it does not know the version.
		reason, err := m.whyNotInstallable(ctx, open[0].Name, open[0].Version, a)
		s.refuse(reason)
		return s, err
	case open[0].entry.flag == "reinstreq" && strings.Contains(a.err, "needs to be reinstalled"):
		s.each[0] = host.PackageSimulation{OK: true, Removes: []string{open[0].entry.name}} // dpkg can remove it, apt cannot
	case db.unfinished(): // then apt refuses everything, see Simulate
		s.refuse(fault.New(Broken, "apt refuses to remove %s: %s", open[0].entry.name, brokenText(a)))
	default:
		s.refuse(fault.New(fault.WouldRemove, "apt refuses to remove %s, other packages need it: %s", open[0].entry.name, brokenText(a)))
	}
	return s, nil
}

// refuse sets the reason why the transaction does not happen. Without a reason, it is possible.
func (s *simulation) refuse(reason *fault.Error) {
	s.reason = reason
	for i := range s.each {
		s.each[i].OK, s.each[i].Reason = reason == nil, reason
	}
}

// aptArguments returns the part of apt's command line that names the changes.
func aptArguments(open []target) []string {
	verb, names := "remove", []string{}
	reinstall := false
	for _, t := range open {
		if !t.Absent {
			verb = "install"
			reinstall = reinstall || t.entry != nil && t.entry.needsReinstall() || t.replace
		}
	}
	for _, t := range open {
		switch {
		case t.file != "":
			names = append(names, t.file)
		case !t.Absent:
			names = append(names, aptArgument(t.Name, t.Version))
		case verb == "install":
			names = append(names, t.entry.full()+"-")
		default:
			names = append(names, t.entry.full())
		}
	}
	args := []string{verb, "--"}
	if reinstall {
		args = []string{"--reinstall", verb, "--"}
	}
	if setting, _ := recommendsOf(open); setting != "" {
		args = append([]string{"-o", "APT::Install-Recommends=" + setting}, args...)
	}
	return append(args, names...)
}

// refusal returns the reason why gyrum refuses a transaction that apt would execute. The packages in mayRemove may be
// removed.
func refusal(steps transaction, db *database, open []target, mayRemove []string) *fault.Error {
	var held, others, downgrades []string
	for _, st := range steps {
		if old := st.installed(db); old != nil && old.held() {
			held = append(held, old.name)
		}
		switch t := st.target(open); {
		case st.remove && (t == nil || !t.Absent) && !slices.Contains(mayRemove, st.name):
			others = append(others, st.name)
		case !st.remove && t == nil && st.old != "" && older(st.version, st.old):
			downgrades = append(downgrades, st.name+"="+st.version)
		}
	}
	for _, list := range []*[]string{&held, &others, &downgrades} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}
	switch what := describe(open); {
	case len(held) > 0:
		return fault.New(fault.Held, "%s would change %s, which is held; release it with apt-mark unhold", what, joinNames(held))
	case len(others) > 0:
		return fault.New(fault.WouldRemove, "%s would also remove %s", what, joinNames(others))
	case len(downgrades) > 0:
		return fault.New(Broken, "%s would also downgrade %s, and no exact version asks for that", what, joinNames(downgrades))
	}
	return nil
}

// replacement returns the refusal of a transaction that replaces one of the kept packages for the sake of another, or nil.
func replacement(steps transaction, open []target, kept []string) *fault.Error {
	for _, st := range steps {
		if !st.remove && st.old != "" && st.target(open) == nil && slices.Contains(kept, st.name) {
			return fault.New(Broken, "%s would replace the declared .deb file of %s by version %s of a repository; declare a file that fits",
				describe(open), st.name, st.version)
		}
	}
	return nil
}

// describe names the changes for a message.
func describe(open []target) string {
	var installs, removals []string
	for _, t := range open {
		if t.Absent {
			removals = append(removals, t.Name)
		} else {
			installs = append(installs, t.Name)
		}
	}
	var words []string
	if len(installs) > 0 {
		words = append(words, "installing "+joinNames(installs))
	}
	if len(removals) > 0 {
		words = append(words, "removing "+joinNames(removals))
	}
	return strings.Join(words, " and ")
}

// NotOffered implements host.Packages.
func (m *Manager) NotOffered(ctx context.Context, versions map[string]string) (names []string, err error) {
	if len(versions) == 0 || !haveLists() { // without lists, nobody knows
		return nil, nil
	}
	out, err := showpkg(ctx, slices.Sorted(maps.Keys(versions))...)
	for name, version := range versions {
		if base, _, _ := strings.Cut(name, ":"); err == nil && !slices.Contains(parseShowpkg(out, base).available, version) {
			names = append(names, name)
		}
	}
	return names, err
}

// showpkg returns what apt knows of packages, for parseShowpkg.
func showpkg(ctx context.Context, names ...string) (string, error) {
	args := append([]string{"apt-cache"}, aptOptions(readOnly)...)
	c, err := ask(ctx, append(append(args, "showpkg", "--"), names...)...)
	return c.out, err
}

// whyNotInstallable returns the reason why apt does not install a package of this name and version.
func (m *Manager) whyNotInstallable(ctx context.Context, name, version string, a toolResult) (*fault.Error, error) {
	out, err := showpkg(ctx, name)
	if err != nil {
		return nil, err
	}
	base, _, _ := strings.Cut(name, ":")
	known := parseShowpkg(out, base)
	switch {
	case version != "" && slices.Contains(known.versions, version), version == "" && len(known.available) > 0:
		if a.exit == 0 {
			return fault.New(Broken, "apt would leave %s as it is", name), nil
		}
		if strings.Contains(a.err, "has no installation candidate") {
			return fault.New(Broken,
				"apt's preferences keep every version of %s out; apt-cache policy %s shows which, but an exact version ignores them",
				name, name), nil
		}
		db, err := m.database(ctx)
		if err != nil {
			return nil, err
		}
		if held := heldNeeds(a.out, db); len(held) > 0 {
			return fault.New(fault.Held, "apt cannot install %s: %s; %s is held, release it with apt-mark unhold",
				aptArgument(name, version), brokenText(a), joinNames(held)), nil
		}
		return fault.New(Broken, "apt cannot install %s: %s", aptArgument(name, version), brokenText(a)), nil
	case !haveLists():
		return fault.New(ListsMissing, "no package list was fetched on this host yet, so it is unknown whether there is %s",
			aptArgument(name, version)), nil
	case sourcesChanged() && !m.isRefreshed():
		return fault.New(ListsMissing, "the package lists are older than this host's sources and do not contain %s",
			aptArgument(name, version)), nil
	case len(known.versions) == 0 && len(known.providers) > 0:
		return fault.New(fault.Virtual, "%s is a virtual package; declare one of the packages that provide it: %s", name,
			joinNames(known.providers)), nil
	case len(known.versions) > 0 && version != "":
		return fault.New(fault.NotAvailable, "version %s of %s is not available here; there is %s", version, name,
			joinNames(known.versions)), nil
	}
	return fault.New(fault.NotAvailable, "no repository of this host offers a package named %s", name), nil
}

// classify turns steps into a simulation.
func classify(steps transaction, db *database) host.PackageSimulation {
	var s host.PackageSimulation
	for _, step := range steps {
		with := step.name + "=" + step.version
		switch old := step.installed(db); {
		case step.remove:
			s.Removes = append(s.Removes, step.name)
		case step.old == "" || old == nil || sameVersion(step.version, step.old): // the last is a reinstallation
			s.Installs = append(s.Installs, with)
		case older(step.version, step.old):
			s.Downgrades = append(s.Downgrades, with)
		default:
			s.Upgrades = append(s.Upgrades, with)
		}
	}
	for _, list := range [][]string{s.Installs, s.Upgrades, s.Downgrades, s.Removes} {
		slices.Sort(list)
	}
	return s
}

// aptArgument returns the argument by which apt installs exactly this package in exactly this version.
func aptArgument(name, version string) string {
	if version == "" {
		return name
	}
	return name + "=" + version
}

func sameVersion(a, b string) bool { c, err := Compare(a, b); return err == nil && c == 0 }
func older(a, b string) bool       { c, err := Compare(a, b); return err == nil && c < 0 }

// joinNames joins names for a message, at most ten of them.
func joinNames(names []string) string { return advice.Some(names, 10) }
