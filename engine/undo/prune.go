package undo

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// Pruning is what an apply needs to know in order to prune.
type Pruning struct {
	Catalog *catalog.Catalog
	Host    string
	// Resources are those of the host, and Declared is as for Dropped.
	Resources []drift.Resource
	Declared  func() func(drift.ThingKind, string) bool
	// Allows reports whether the host's records allow the removal of the resource with a key, which is that of Remains.
	Allows func(key string) bool
	// Keys are those of the allowed resources that go even if gyrum has not created them.
	Keys []DeletedKey
	// Spares gets the last declarations of dropped things. It returns the ids of those that must stay because of their present state.
	Spares func(earlier []drift.Resource) map[string]bool
}

// Removal is a resource that prunes something.
type Removal struct {
	// Key is that of Remains, and ID the id under which the catalog declared the thing.
	Key, ID string
	// Declared has the fields of the resource, as a manifest would.
	Declared map[string]any
	// Needs has the ids of the declared SSH keys without which the removal may leave no administrator.
	Needs []string
}

// Prune returns the part of a cleanup that an apply may do, in the order of execution. It reads no run unless the index has a candidate.
func (a Applied) Prune(p Pruning) ([]Removal, error) {
	defer journal.Remember()()
	x, err := a.index()
	if err != nil {
		return nil, err
	}
	defer a.save(x)
	f := a.facts()
	defer f.hold()()
	isPresent := hasID(p.Resources)
	lastRecords := a.lastRecords()
	allowsKeptEdit := func(t indexed) bool {
		mayBeLine := t.Kind == "" && t.DeclaredAs != t.ID
		if !mayBeLine || isPresent(t.ID) || x.Removed[t.ID] {
			return false
		}
		last := lastRecords()[t.ID].Resource(t.ID)
		return p.Allows(baseline.KeyOf(&last))
	}

	allowed := appliedIndex{Things: maps.Clone(x.Things)}
	maps.DeleteFunc(allowed.Things, func(_ string, t indexed) bool {
		isAllowed := p.Allows(t.DeclaredAs) || p.Allows(t.ID) || allowsKeptEdit(t)
		return t.LostLogin || t.Kind == drift.Package || !isAllowed
	})
	stillDeclared := sync.OnceValue(func() func(drift.ThingKind, string) bool {
		return f.withoutOtherKinds(p.Resources, p.Declared())
	})
	keys := p.revocableKeys(f)
	if len(keys) == 0 && (x.Host != p.Host || len(allowed.candidates(f, isPresent, stillDeclared)) == 0) {
		return nil, nil
	}
	adopted, err := a.droppedAdopted(p.Host, isPresent, p.Declared)
	if err != nil {
		return nil, err
	}
	logs, err := a.changingRuns(x)
	if err != nil {
		return nil, err
	}
	if x.Host != p.Host { // the journal is about another host record
		logs = nil
	}
	declared := sparing(adopted, stillDeclared())
	unchanged, done := host.ContentTest(f.system, a.StateDir)
	defer done()

	c := a.newCleanup(f, p.Resources)
	c.prunes, c.inApply, c.lastRecords = true, true, lastRecords
	things, _ := c.undeclared(logs, a.Types(), declared)
	if len(keys) > 0 {
		things = f.withKeys(things, f.managed(logs, a.Types()), keys, a.Types())
	}
	lines := slices.DeleteFunc(c.droppedLines(logs, a.Types(), declared), func(t *thing) bool { return !p.Allows(t.declaredAs) })
	c.judge(p.narrow(f, things), lines, declared, unchanged)
	return p.removalsOf(c.planned, c.awaitsKeys), nil
}

// narrow returns those things that an apply may remove if a cleanup would.
func (p Pruning) narrow(f *facts, all []*thing) []*thing {
	things := slices.DeleteFunc(slices.Clone(all), func(t *thing) bool { return !p.Allows(t.declaredAs) || !t.isPrunable() })
	var earlier []drift.Resource
	for _, t := range things {
		earlier = append(earlier, *t.builtIn())
	}
	spared := p.Spares(earlier)
	things = slices.DeleteFunc(things, func(t *thing) bool { return spared[t.id] })
	goes := setOf(things)

	users, err := f.users()
	var needed []string // homes, mount points, and the files of the units and projects that stay
	for _, u := range users {
		needed = append(needed, u.Home)
	}
	for _, t := range all {
		needed = append(needed, t.mountPoint())
		if t.Kind == drift.Unit && !goes[t] {
			needed = append(needed, unitFiles(t.Name, all)...)
		}
		if t.isProject() && t.resource().Text("state") == "up" && !goes[t] {
			needed = append(needed, pathsWithin(t.resource().Text("path"), all)...)
		}
	}

	isNeeded := setOf(needed)
	return slices.DeleteFunc(things, func(t *thing) bool {
		mayBeHome := t.Kind == drift.Directory && err != nil
		return mayBeHome || t.Kind.IsPath() && isNeeded[t.Name]
	})
}

func setOf[T comparable](list []T) map[T]bool {
	set := make(map[T]bool, len(list))
	for _, element := range list {
		set[element] = true
	}
	return set
}

func pathsWithin(dir string, things []*thing) (paths []string) {
	for _, t := range things {
		if t.Kind.IsPath() && subpath.Within(t.Name, dir) {
			paths = append(paths, t.Name)
		}
	}
	return paths
}

var (
	dropPolicy = lazy.Regexp(`\bpolicy\s+drop\b`)
	// storageUnit matches the units that stand for a mount or for swap.
	storageUnit = lazy.Regexp(`\.(mount|automount|swap)$`)
)

// isPrunable reports whether the thing is of a kind that holds no data, that an undo can restore, and that is no firewall's policy.
func (t *thing) isPrunable() bool {
	r := t.builtIn()
	access := baseline.AccessOf(r)
	switch {
	case t.Kind == drift.Unit:
		return !storageUnit().MatchString(t.Name) && !gates.Has(t.Name, gates.Restricts)
	case t.Kind.IsPath():
		return true
	case t.isCustom() || !t.created: // an automatic undo lacks the plugin of a custom type
		return false
	case t.isProject():
		return true
	case access == baseline.Account || access == baseline.DatabaseAccount:
		return switchOf(r).field != ""
	case t.kind() == history.FirewallRule:
		return r.Text("policy") == ""
	case t.kind() == history.Ruleset:
		return !dropPolicy().MatchString(r.Text("rules"))
	}
	return access != baseline.NoAccess || r.Traits().Shared || t.kind() == history.KernelSetting
}

// removalsOf returns the resources that take the things back. Units stop first, and a directory follows its contents.
func (p Pruning) removalsOf(things []*thing, awaitsKeys map[*thing]bool) (removals []Removal) {
	things = slices.Clone(things)
	slices.Reverse(things)
	depths := map[*thing]int{}
	for _, t := range things {
		depths[t] = depth(t)
	}
	slices.SortStableFunc(things, func(a, b *thing) int {
		return cmp.Or(cmp.Compare(turn(b), turn(a)), cmp.Compare(depths[b], depths[a]))
	})

	isTaken := hasID(p.Resources)
	var declaredKeys []string
	for i := range p.Resources {
		if baseline.AccessOf(&p.Resources[i]) == baseline.SSHKey {
			declaredKeys = append(declaredKeys, p.Resources[i].ID)
		}
	}

	keys := map[string]bool{}
	for _, t := range things {
		r, err := t.takeBack(true)
		if err == nil && t.strategy == drift.Redeclare {
			err = dropDerived(p.Catalog, r.Declared)
		}
		if err != nil || r.Lost != "" {
			continue // a cleanup reports why
		}
		if t.isProject() {
			r.Declared["state"] = "stopped" // its containers may hold data
		}
		delete(r.Declared, "validate")                  // it was written for the entry that has gone
		if t.isKey() && (isTaken(t.id) || keys[t.id]) { // an earlier key of the same resource
			delete(r.Declared, "id")
			r.Declared["name"] = fmt.Sprintf("%.60s-old-%d", r.Declared["name"], len(removals)+1)
		}
		keys[t.id] = true
		removal := Removal{Key: t.declaredAs, ID: t.declaredID, Declared: r.Declared}
		if awaitsKeys[t] {
			removal.Needs = slices.Clone(declaredKeys)
		}
		removals = append(removals, removal)
	}
	return removals
}

func depth(t *thing) int {
	if t.Kind.IsPath() {
		return strings.Count(t.key(), "/")
	}
	return 0
}

// newCleanup returns a cleanup for a host with these resources.
func (a Applied) newCleanup(f *facts, resources []drift.Resource) *Cleanup {
	c := &Cleanup{on: f, resources: resources, matchesLast: a.IsAsLastDeclared, lastRecords: a.lastRecords()}
	c.loginFile = a.LoginFile
	c.prunes, c.successors = a.Prunes, c.on.newSuccessors(resources)
	return c
}

// stops reports whether a dropped unit is stopped although its file stays. That of sshd never is.
func (c *Cleanup) stops(unit *thing) bool {
	wasStarted := unit.created && baseline.AccessOf(unit.builtIn()) == baseline.RunningUnit
	return (c.prunes && wasStarted || unit.isAdopted) && !gates.Has(unit.Name, gates.Admits)
}

// endsLogin reports whether the thing is an account that loses its login instead of going. An apply never removes one.
func (c *Cleanup) endsLogin(t *thing, stays bool) bool {
	if !c.prunes || !t.created || switchOf(t.builtIn()).field == "" {
		return false
	}
	if t.Kind == drift.User {
		return c.on.logins().mayWork(t.Name)
	}
	return c.inApply || stays && !t.hasEnded()
}

// Reopen gives those declared accounts their login back that lost it when they were dropped, unless they say otherwise. It returns
// the fields to add to their declarations, by id.
func (a Applied) Reopen(resources []drift.Resource) (map[string]map[string]any, error) {
	accounts := map[string]loginSwitch{}
	for i := range resources {
		r := &resources[i]
		if s := switchOf(r); s.field != "" && canonical.Members(r.Declared).Get(s.field) == nil {
			accounts[r.ID] = s
		}
	}
	if len(accounts) == 0 {
		return nil, nil
	}
	x, err := a.index()
	if err != nil {
		return nil, err
	}
	defer a.save(x)
	fields := map[string]map[string]any{}
	for _, t := range x.Things {
		if s, isDeclared := accounts[t.ID]; isDeclared && t.LostLogin {
			fields[t.ID] = map[string]any{s.field: s.on}
		}
	}
	return fields, nil
}

// HasHad reports whether an apply has changed a resource with a matching id on this machine, or adopt has declared one.
func (a Applied) HasHad(matches func(id string) bool) bool {
	x, err := a.index()
	if err != nil {
		return false
	}
	defer a.save(x)
	ids := slices.Collect(maps.Keys(x.Removed))
	for _, t := range x.Things {
		ids = append(ids, t.ID)
	}
	if adopted, err := baseline.ReadAdopted(a.facts().system, a.StateDir); err == nil {
		ids = slices.AppendSeq(ids, maps.Keys(adopted.Things))
	}
	return slices.ContainsFunc(ids, matches)
}
