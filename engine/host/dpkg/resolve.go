package dpkg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/words"
)

// ParseVersions parses a list of NAME=VERSION.
func (*Manager) ParseVersions(list []string) (map[string]string, error) {
	versions := map[string]string{}
	for _, pair := range list {
		name, version, _ := strings.Cut(pair, "=")
		if _, err := parseVersion(version); err != nil && version != drift.NoVersion || !nameGrammar().MatchString(name) || strings.ContainsAny(version, " \t\r\n*?/[") {
			return nil, fmt.Errorf("%q is not NAME=VERSION, such as curl=7.88.1-10", pair)
		}
		if other := versions[name]; other != "" && other != version {
			return nil, fmt.Errorf("%s has two versions, %s and %s; keep one", name, other, version)
		}
		versions[name] = version
	}
	return versions, nil
}

// resolver searches for the largest part of some updates that apt can install without a removal or a forbidden change.
type resolver struct {
	*inventory
	host.UpgradeRequest
	options  []string
	accepted []drift.Update
	steps    transaction // that install accepted
	heldBack []drift.Update
	removed  []string // the packages of old kernels
	others   []string // the packages whose updates Security leaves out
}

// PlanUpgrade returns every package that an upgrade changes, including new dependencies and what dpkg left unfinished, and the
// updates that are held back. Both are sorted by name.
func (m *Manager) PlanUpgrade(ctx context.Context, q host.UpgradeRequest) (*host.UpgradePlan, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for deadline := time.Now().Add(m.lockTimeout()); Running(); time.Sleep(200 * time.Millisecond) {
		if ctx.Err() != nil || time.Now().After(deadline) {
			return nil, fault.New(fault.Busy, "%s still uses apt or dpkg after %v; try again when it has finished, or raise --lock-timeout",
				cmp.Or(pkgdb.Dpkg{}.Holder(), "another process"), m.lockTimeout())
		}
	}
	inv, err := m.inventory(ctx, slices.Collect(maps.Keys(q.Versions))...)
	if err != nil {
		return nil, err
	}
	r := &resolver{inventory: inv, UpgradeRequest: q}
	if q.Versions != nil {
		r.phased = nil // the versions were chosen elsewhere
	}
	wanted, err := r.wanted()
	if err != nil {
		return nil, err
	}
	if len(q.Versions) > 0 {
		file, err := r.writePreferences()
		defer os.Remove(file)
		if err != nil {
			return nil, err
		}
		r.options = []string{"-o", "Dir::Etc::preferences=" + file}
	}
	if r.db.unfinished() {
		r.options = append(r.options, "--fix-broken")
	}
	if len(wanted) > 0 || r.db.unfinished() {
		if err := r.add(ctx, wanted); err != nil {
			return nil, err
		}
	}
	namesRemoval := slices.Contains(slices.Collect(maps.Values(q.Versions)), drift.NoVersion)
	if q.Removable != nil && (len(r.steps) > 0 || r.db.unfinished() || namesRemoval) {
		if err := r.removeKernels(ctx, q.Removable); err != nil {
			return nil, err
		}
	}

	plan := &host.UpgradePlan{}
	plan.Changes, plan.HeldBack = r.result()
	if err := checkBoot(plan.Changes); err != nil {
		return nil, err
	}

	if q.Versions == nil {
		plan.Notes = r.limits()
	}
	if others := slices.DeleteFunc(r.others, r.steps.installs); len(others) > 0 {
		plan.Notes = append(plan.Notes,
			"not from a security repository, and so left out: the updates of "+joinNames(others))
	}
	return plan, nil
}

// wanted returns the selected updates that are not held back by themselves.
func (r *resolver) wanted() (wanted []drift.Update, err error) {
	var gone []string
	for _, name := range slices.Sorted(maps.Keys(r.entries)) {
		p := r.policies[name]
		u := r.update(name, p.candidate)
		if r.Versions != nil {
			u = r.update(name, r.Versions[name])
		}
		fix, hidden := r.hiddenFix(name)
		if hidden && r.Versions == nil {
			r.heldBack = append(r.heldBack, fix)
		}
		switch {
		case u.To == drift.NoVersion: // result drops this entry if the package is removed
			r.heldBack = append(r.heldBack, drift.Update{Name: name, From: u.From, To: u.To, HeldBack: "not part of an unused old kernel"})
			continue
		case !older(u.From, u.To):
			continue
		case r.Versions == nil && r.Security && !u.Security:
			r.others = append(r.others, name)
			continue
		}
		o, offered := p.offer(u.To)
		switch u.HeldBack = cmp.Or(r.Keep(name), u.HeldBack); {
		case u.HeldBack != "":
		case !offered:
			gone = append(gone, aptArgument(name, u.To))
		case o.banned || older(p.candidate, u.To):
			u.HeldBack = "pinned in apt's preferences"
		case u.Security: // of two updates that conflict, the first wins
			wanted = slices.Insert(wanted, 0, u)
			continue
		default:
			wanted = append(wanted, u)
			continue
		}
		r.heldBack = append(r.heldBack, u)
	}
	if gone != nil {
		return nil, fault.New(fault.NotAvailable, "%s is not available from this host's repositories", joinNames(gone))
	}
	return wanted, nil
}

// writePreferences writes pins that make apt take dependencies from the fixed versions. The host's own pins follow them.
func (r *resolver) writePreferences() (string, error) {
	var pins []byte
	for name, version := range r.Versions {
		p := r.policies[name]
		if o, offered := p.offer(version); offered && !o.banned && !older(p.candidate, version) {
			pins = fmt.Appendf(pins, "Package: %s\nPin: version %s\nPin-Priority: 999\n\n", name, version)
		}
	}
	own, _ := os.ReadFile(sourcesDir + "/preferences") // few hosts have it
	f, err := os.CreateTemp("", "gyrum-pins-")
	if err != nil {
		return "", err
	}
	_, err = f.Write(append(pins, own...))
	return f.Name(), errors.Join(err, f.Close())
}

// add accepts the updates together, or else tries each half of them.
func (r *resolver) add(ctx context.Context, updates []drift.Update) error {
	all := slices.Concat(r.accepted, updates)
	steps, why, err := r.try(ctx, exactArguments(all))
	switch {
	case err != nil:
		return err
	case why == nil:
		r.accepted, r.steps = all, steps
	case len(updates) > 1:
		if err := r.add(ctx, updates[:len(updates)/2]); err != nil {
			return err
		}
		return r.add(ctx, updates[len(updates)/2:])
	case len(updates) == 0:
		return fault.New(why.Code, "an interrupted run of dpkg cannot be completed: %v", why)
	case r.Versions != nil && why.Code != fault.Held:
		return fault.New(why.Code, "%s cannot be installed: %v", exactArguments(updates)[0], why)
	default:
		u := updates[0]
		u.HeldBack = why.Error()
		r.heldBack = append(r.heldBack, u)
	}
	return nil
}

// try simulates an installation. why is the reason if it is impossible or not allowed.
func (r *resolver) try(ctx context.Context, arguments []string) (steps transaction, why *fault.Error, err error) {
	a, err := simulateInstall(ctx, r.options, arguments)
	if err != nil {
		return nil, nil, err
	}
	if a.exit != 0 {
		if strings.Contains(a.err, "--fix-broken") && !r.db.unfinished() {
			return nil, nil, fault.New(Broken, "installed packages have unmet dependencies: %s; run apt-get --fix-broken install", unmet(a))
		}
		if held := heldNeeds(a.out, r.db); held != nil {
			return nil, fault.New(fault.Held, "needs %s, which is on hold", joinNames(held)), nil
		}
		return nil, fault.New(Broken, "unmet dependencies: %s", unmet(a)), nil
	}
	steps = parseSteps(a.out)
	for _, s := range steps {
		if why = r.forbids(s); why == nil {
			continue
		}
		if r.entries[s.name] == nil && r.Versions[s.name] == "" && !slices.Contains(arguments, s.name+"-") { // it may be only recommended
			if steps, still, err := r.try(ctx, append(slices.Clip(arguments), s.name+"-")); still == nil {
				return steps, nil, err
			}
		}
		return nil, why, nil
	}
	return steps, nil, nil
}

// forbids returns why a step is not allowed, or nil.
func (r *resolver) forbids(s step) *fault.Error {
	u := r.update(s.name, s.version)
	switch kept := cmp.Or(r.Keep(s.name), u.HeldBack); {
	case s.remove:
		return fault.New(fault.WouldRemove, "would remove %s", s.name)
	case u.From == u.To:
		return nil
	case kept != "":
		return fault.New(fault.Held, "needs %s, which is %s", s.name, kept)
	case older(u.To, u.From):
		return fault.New(Broken, "would downgrade %s", s.name)
	case r.Versions != nil && !sameVersion(r.Versions[s.name], u.To):
		return fault.New(fault.NotAvailable, "needs %s, which is not among the given versions", aptArgument(s.name, u.To))
	}
	return nil
}

// result compares the steps with dpkg's database, which after an interruption is ahead of what apt reads.
func (r *resolver) result() (changes, heldBack []drift.Update) {
	to := map[string]string{}
	for name, e := range r.entries {
		if e.half() {
			to[name] = cmp.Or(e.version, r.Versions[name], r.policies[name].candidate)
		}
	}
	for _, s := range r.steps {
		if e := r.entries[s.name]; e == nil || e.version != s.version {
			to[s.name] = s.version
		}
	}
	for _, name := range r.removed {
		to[name] = drift.NoVersion
	}
	if e := r.entries["dpkg"]; e != nil && len(to) == 0 && r.db.unfinished() { // only triggers or dpkg's journal are left
		to[e.name] = e.version
	}
	for _, name := range slices.Sorted(maps.Keys(to)) {
		changes = append(changes, r.update(name, to[name]))
	}
	heldBack = slices.DeleteFunc(r.heldBack, func(u drift.Update) bool { return to[u.Name] == u.To })
	slices.SortStableFunc(heldBack, func(a, b drift.Update) int { return cmp.Compare(a.Name, b.Name) })
	return changes, heldBack
}

func exactArguments(updates []drift.Update) (arguments []string) {
	for _, u := range updates {
		arguments = append(arguments, aptArgument(u.Name, u.To))
	}
	return arguments
}

func simulateInstall(ctx context.Context, options, arguments []string) (toolResult, error) {
	return simulateCommand(ctx, options, "install", arguments...)
}

func simulateCommand(ctx context.Context, options []string, command string, arguments ...string) (toolResult, error) {
	return ask(ctx, slices.Concat([]string{"apt-get", "-s"}, aptOptions(readOnly, options), []string{command, "--"}, arguments)...)
}

// unmet returns the dependencies and conflicts that a failed simulation lists, or else its errors.
func unmet(a toolResult) string {
	_, list, _ := strings.Cut(a.out, "have unmet dependencies:")
	return cmp.Or(words.OneLine(list), errorLines(a.err))
}
