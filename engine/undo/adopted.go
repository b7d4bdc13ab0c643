package undo

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
)

// droppedAdopted returns the adopted resources that the catalog no longer declares and that may still exist, by id. isPresent
// reports whether the catalog has a resource with an id, and saves the call of declared.
func (a Applied) droppedAdopted(hostName string, isPresent func(id string) bool, declared func() func(drift.ThingKind, string) bool,
) (map[string]baseline.Thing, error) {
	f := a.facts()
	defer f.hold()()
	adopted, err := baseline.ReadAdopted(f.system, a.StateDir)
	if err != nil || adopted.Host != hostName {
		return nil, err
	}
	maps.DeleteFunc(adopted.Things, func(id string, t baseline.Thing) bool {
		thing := indexed{Kind: t.Kind, Name: t.Name, ID: id}
		return isPresent(id) || !thing.mayExist(f) || isDeclared(declared(), thing, t.Name)
	})
	return adopted.Things, nil
}

// Tracked returns a function that reports whether applies have left a resource, or the thing that it owns, on the machine.
func (a Applied) Tracked() (func(*drift.Resource) bool, error) {
	x, err := a.index()
	if err != nil {
		return nil, err
	}
	tracked := map[indexed]bool{}
	for _, t := range x.Things {
		if t.PrunedBy != "" {
			continue
		}
		tracked[indexed{ID: t.ID}] = true
		tracked[indexed{Kind: t.Kind, Name: t.Name}] = t.Kind != ""
	}
	return func(r *drift.Resource) bool {
		kind, name := r.Owned()
		return tracked[indexed{ID: r.ID}] || tracked[indexed{Kind: kind, Name: name}]
	}, nil
}

// sparing returns a function like declared that also reports true for some adopted resources, so that no cleanup plans their removal.
// That matters once an apply has had to create one of them again.
func sparing(adopted map[string]baseline.Thing, declared func(drift.ThingKind, string) bool) func(drift.ThingKind, string) bool {
	spared := map[indexed]bool{}
	for id, t := range adopted {
		spared[indexed{Name: id}] = true
		spared[indexed{Kind: t.Kind, Name: t.Name}] = t.Name != ""
	}
	return func(kind drift.ThingKind, name string) bool {
		return spared[indexed{Kind: kind, Name: name}] || declared(kind, name)
	}
}

// adoptedThings returns some adopted resources as they were last declared, and as if gyrum had
// created them, sorted by id. One whose declaration is unknown has no traits.
func (c *Cleanup) adoptedThings(adopted map[string]baseline.Thing) (things []*thing) {
	for _, id := range slices.Sorted(maps.Keys(adopted)) {
		was := adopted[id]
		t := &thing{on: c.on, Changed: host.Changed{Kind: was.Kind, Name: cmp.Or(was.Name, id)}, id: id}
		if record, isKnown := c.lastRecords()[id]; isKnown && !t.isCustom() {
			t = c.on.thingOfResource(new(record.Resource(id)))
			t.pretendCreated()
		}
		t.isAdopted = true
		things = append(things, t)
	}
	return things
}

// thingOfResource returns the thing of a resource of a built-in type, which no run need have
// changed.
func (f *facts) thingOfResource(r *drift.Resource) *thing {
	it := drift.Item{Resource: drift.ResourceRef{Type: r.Type, ID: r.ID}, Declared: r.View, Observed: []byte("null")}
	return f.thingOf(it, []drift.Type{{Name: r.Type, Traits: *r.Traits()}}, true)
}

// pretendCreated gives the thing what the journal would have if a run had just created it.
func (t *thing) pretendCreated() {
	t.created, t.at = true, time.Now()
	nothing := host.Place{Kind: host.Nothing}

	switch {
	case t.traits.Render == drift.RenderLines:
		t.Kind, t.Name = "", t.id
	case t.Kind == drift.Directory:
		t.Effects = []host.Effect{{Name: "directory_make", Target: t.Name, Was: nothing}}
	case t.Kind == drift.File:
		t.Effects = []host.Effect{{Name: "file_replace", Target: t.Name, Was: nothing}}
	case t.isKey():
		u, _ := t.on.logins().user(t.resource().Text("user"))
		stored, _ := t.on.logins().keysOf(u) // the plugin observes a key whose file is unknown
		for _, key := range stored {
			if sshdconfig.KeyBlob(key.text) == sshdconfig.KeyBlob(t.resource().Text("key")) {
				t.Effects = []host.Effect{{Name: "line_write", Target: key.file}}
			}
		}
	}
}

// adoptedLeftovers returns the adopted resources that no cleanup has reported, and that the catalog
// does not declare in another form.
func (a Applied) adoptedLeftovers(adopted map[string]baseline.Thing, resources []drift.Resource,
	declared func() func(drift.ThingKind, string) bool,
) (left Left) {
	unlisted := maps.Clone(adopted)
	maps.DeleteFunc(unlisted, func(_ string, t baseline.Thing) bool { return t.Listed })
	if len(unlisted) == 0 {
		return left
	}

	c := a.newCleanup(a.facts(), resources)
	defer c.on.hold()()
	for _, t := range c.adoptedThings(unlisted) {
		if c.takeover(t, declared()) == "" {
			left.Dropped = append(left.Dropped, t.id)
			left.HasAdopted = left.HasAdopted || t.whyNever() == ""
		}
	}
	return left
}

// WriteCleanup writes a catalog that removes what applies created and no manifest declares any
// more. declared reports whether a manifest declares a thing now. logs are all applies of the host,
// the oldest first. Of the adopted resources that the catalog has dropped, it judges those in
// Applied.Named in the same way, and only lists the others.
func (a Applied) WriteCleanup(dir, hostName string, logs []*journal.Log, resources []drift.Resource, declared func(drift.ThingKind, string) bool,
	unchanged Unchanged,
) (*Cleanup, error) {
	adopted, err := a.droppedAdopted(hostName, hasID(resources), func() func(drift.ThingKind, string) bool { return declared })
	if err != nil {
		return nil, err
	}
	c := a.newCleanup(a.facts(), resources)
	defer c.on.hold()()
	c.Result, c.declared = &Result{Host: hostName, does: cleaning}, declared
	c.adopted = slices.Sorted(maps.Keys(adopted))

	dropped := c.adoptedThings(adopted)
	if c.Unmatched, err = a.unmatched(c, hostName, dropped); err != nil {
		return nil, err
	}
	dropped = slices.DeleteFunc(dropped, func(t *thing) bool { return c.takeover(t, declared) != "" })
	free := a.withoutObstacles(c, dropped)
	if err := a.listUnnamed(c, dropped, free, adopted, a.removableIfNamed(c, free, adopted, unchanged)); err != nil {
		return nil, err
	}

	named := slices.DeleteFunc(free, func(t *thing) bool { return !slices.Contains(a.Named, t.id) })
	spared := sparing(without(adopted, named), declared)
	if err := c.writeCatalog(dir, logs, a.Types(), named, spared, unchanged); err != nil {
		return nil, err
	}
	return c, nil
}

// listUnnamed lists those dropped things that the user has not named, unless a cleanup has removed
// them and they have not come back. free has those without obstacles, and removable the ids of
// those that would go.
func (a Applied) listUnnamed(c *Cleanup, dropped, free []*thing, adopted map[string]baseline.Thing, removable []string,
) error {
	if len(dropped) == 0 {
		return nil
	}
	x, err := a.index()
	if err != nil {
		return err
	}

	for _, t := range dropped {
		wasRemoved := adopted[t.id].Listed && x.Removed[t.id] && !x.isBack(t, slices.Contains(free, t))
		if !wasRemoved && !slices.Contains(a.Named, t.id) {
			c.Adopted.add(t.id, c.whyAdoptedStays(t, slices.Contains(removable, t.id)))
		}
	}
	return nil
}

// isBack reports whether an adopted thing that a run has removed is there again, as after an undo.
func (x *appliedIndex) isBack(t *thing, isAsDeclared bool) bool {
	switch {
	case t.Kind.IsPath():
		return true // it is known to exist
	case t.Kind == drift.Unit || t.Kind == drift.Package: // these are not compared with their declaration
		entry, isKnown := x.Things[t.indexKey()]
		return isKnown && entry.PrunedBy == ""
	}
	return isAsDeclared
}

// markListed ends the note of checks about the adopted resources that a cleanup has reported.
func (a Applied) markListed(ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	return baseline.UpdateAdopted(a.stateFS(), a.StateDir, func(adopted *baseline.Adopted) {
		for _, id := range ids {
			if thing, found := adopted.Things[id]; found {
				thing.Listed = true
				adopted.Things[id] = thing
			}
		}
	})
}

// hasID returns a function that reports whether one of the resources has an id, or has it as its baseline.KeyOf.
func hasID(resources []drift.Resource) func(id string) bool {
	ids := make(map[string]bool, len(resources))
	for i := range resources {
		ids[resources[i].ID] = true
		ids[baseline.KeyOf(&resources[i])] = true
	}
	return func(id string) bool { return ids[id] }
}
