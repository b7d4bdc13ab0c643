package host

import (
	"context"
	"encoding/json"
	"maps"
	"path"
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
)

var systemQuestions = []Capability{
	{
		Name: "package", Side: Read, Keys: []string{"name"}, Handler: ask((*Reader).packageState),
		Doc: "returns what dpkg knows of a package",
	},
	{
		Name: "package_compare", Side: Read, Handler: ask((*Reader).packageCompare),
		Doc: "returns the order of two versions by dpkg's rules",
	},
	{
		Name: "package_simulate", Side: Read, Keys: []string{"name"}, Handler: ask((*Reader).packageSimulate),
		Doc: "returns what a change of a package would do. State is present or absent; with an empty version apt chooses one",
	},
	{
		Name: "unit", Side: Read, Keys: []string{"name"}, DependsOn: []string{"unit_file", "restart_on", "reload_on"}, Handler: ask((*Reader).unit),
		Doc: "returns the state of a unit in systemd's words (systemctl(1), org.freedesktop.systemd1(5)), " +
			"and whether the unit runs from its inputs as they are now",
	},
}

type nameRequest struct {
	Name string `json:"name"`
}

// packageReply is what dpkg knows of a package.
type packageReply PackageState

// simulationReply is what a change of a package would do.
type simulationReply PackageSimulation

// unitReply is the state of a unit in systemd's words, and whether the unit runs from its inputs as they are now.
type unitReply UnitState

func (r *Reader) packageState(ctx context.Context, q nameRequest) (packageReply, error) {
	s, err := r.cfg.Packages.Package(ctx, q.Name)
	if err == nil && q.Name == r.firstPackage() {
		s.Interrupted, err = r.cfg.Packages.Interrupted(ctx)
	}
	fillNil(&s.Providers, &s.HalfNeeds)
	return packageReply(s), err
}

// firstPackage returns the name of the declared package that reports an interrupted run of dpkg: the first one that is
// declared present, or else the first one.
func (r *Reader) firstPackage() string {
	if changes := r.declaredPackages(); len(changes) > 0 {
		return changes[max(0, slices.IndexFunc(changes, func(c PackageChange) bool { return !c.Absent }))].Name
	}
	return ""
}

// declaredPackages returns the changes that would bring all declared packages to their declared state.
func (r *Reader) declaredPackages() []PackageChange {
	var changes []PackageChange
	for _, res := range r.ordered {
		var d struct{ Name, Version, State string }
		if res.Type != typePackage || json.Unmarshal(res.Declared, &d) != nil {
			continue
		}
		if d.Version == "present" {
			d.Version = ""
		}
		changes = append(changes, PackageChange{Name: d.Name, Version: d.Version, Absent: d.State == "absent"})
	}
	return changes
}

// fillNil makes empty lists of those that are nil, since a reply has [] for them and not null.
func fillNil(lists ...*[]string) {
	for _, list := range lists {
		if *list == nil {
			*list = []string{}
		}
	}
}

type compareRequest struct {
	A string `json:"a"`
	B string `json:"b"`
}

// orderReply is the order of two versions.
type orderReply struct {
	// Order is -1, 0 or 1.
	Order int `json:"order"`
}

func (r *Reader) packageCompare(_ context.Context, q compareRequest) (orderReply, error) {
	order, err := r.cfg.Packages.Compare(q.A, q.B)
	return orderReply{order}, err
}

type simulateRequest struct {
	Name    string `json:"name"`
	Version string `json:"version,omitempty"`
	State   string `json:"state"` // present or absent
}

func (r *Reader) packageSimulate(ctx context.Context, q simulateRequest) (simulationReply, error) {
	if q.State != "present" && q.State != "absent" {
		return simulationReply{}, fault.New(fault.Invalid, "a package is present or absent, not %q", q.State)
	}
	change := PackageChange{Name: q.Name, Version: q.Version, Absent: q.State == "absent"}
	s, err := r.cfg.Packages.Simulate(ctx, change, r.declaredPackages()...)
	fillNil(&s.Installs, &s.Upgrades, &s.Downgrades, &s.Removes)
	return simulationReply(s), err
}

type unitRequest struct {
	ID   string `json:"id"`
	Name string `json:"name"`
}

func (r *Reader) unit(ctx context.Context, q unitRequest) (unitReply, error) {
	res, err := r.resource(q.ID)
	if err != nil {
		return unitReply{}, err
	}
	query, err := r.unitQuery(res)
	if err != nil {
		return unitReply{}, err
	}
	if query.Name != q.Name {
		return unitReply{}, misusef("%s is not about the unit %q", q.ID, q.Name)
	}
	s, err := r.cfg.Units.Unit(ctx, query)
	if other := r.resources[res.Type+":"+s.AliasOf]; err == nil && s.AliasOf != "" && other != nil {
		// Otherwise two resources would manage the same unit.
		err = fault.New(fault.Invalid, "%s is an alias of %s, which %s declares: declare that one only", q.Name, s.AliasOf, other.ID)
	}
	fillNil(&s.TriggeredBy, &s.Inputs, &s.StaleInputs)
	return unitReply(s), err
}

// unitQuery returns the query for a unit, with the inputs that its resource declares.
func (r *Reader) unitQuery(res *drift.Resource) (UnitQuery, error) {
	var d struct {
		Name      string   `json:"name"`
		UnitFile  string   `json:"unit_file"`
		RestartOn []string `json:"restart_on"`
		ReloadOn  []string `json:"reload_on"`
	}
	if err := declaredOf(res, &d); err != nil {
		return UnitQuery{}, err
	}
	log, err := r.inputLog()
	if err != nil {
		return UnitQuery{}, err
	}
	q := UnitQuery{Name: d.Name, UnitFile: d.UnitFile, Inspect: r.InspectInput, Declared: r.declaredLike, Definitions: log.definitionsOf(d.Name)}
	if q.Inputs, err = r.namedInputs(res, slices.Concat(d.RestartOn, d.ReloadOn)); err != nil {
		return UnitQuery{}, err
	}
	for i := range q.Inputs {
		q.Inputs[i].Reload = i >= len(d.RestartOn)
	}
	if q.UnitFile != "" {
		q.UnitFile = path.Clean(q.UnitFile)
	}
	return q, nil
}

// declaredLike returns the sorted paths that match a shell pattern, of resources and of files that applies have changed or removed.
func (r *Reader) declaredLike(pattern string) []string {
	found := slices.Collect(maps.Keys(r.byPath))
	if log, err := r.inputLog(); err == nil { // unitQuery has returned the error
		found = slices.AppendSeq(found, maps.Keys(log.Changes))
	}
	found = slices.DeleteFunc(found, func(p string) bool {
		ok, _ := path.Match(pattern, p)
		return !ok || p != path.Clean(p)
	})
	slices.Sort(found)
	return slices.Compact(found)
}
