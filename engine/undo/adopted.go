package undo

import (
	"maps"
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

// droppedAdopted returns the adopted resources that the catalog no longer declares and that may still exist, by id. isPresent
// reports whether the catalog has a resource with an id, and saves the call of declared.
func (a Applied) droppedAdopted(hostName string, isPresent func(id string) bool, declared func() func(drift.ThingKind, string) bool,
) (map[string]baseline.Thing, error) {
	f := a.facts()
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

// unlisted returns the sorted ids of the adopted resources that no cleanup has reported.
func unlisted(adopted map[string]baseline.Thing) []string {
	var ids []string
	for id, t := range adopted {
		if !t.Listed {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// WriteCleanup writes a catalog that removes what applies created and no manifest declares any
// more. declared reports whether a manifest declares a thing now. logs are all applies of the host,
// the oldest first. It also lists the adopted resources that the catalog has dropped, and removes
// none of them.
func (a Applied) WriteCleanup(dir, hostName string, logs []*journal.Log, resources []drift.Resource, declared func(drift.ThingKind, string) bool,
	unchanged Unchanged,
) (*Cleanup, error) {
	adopted, err := a.droppedAdopted(hostName, hasID(resources), func() func(drift.ThingKind, string) bool { return declared })
	if err != nil {
		return nil, err
	}
	c := a.newCleanup(resources)
	defer func() { c.on.realDirs = nil }() // the caller goes on to change the host
	if err := c.writeCatalog(dir, hostName, logs, a.Types(), sparing(adopted, declared), unchanged); err != nil {
		return nil, err
	}
	c.adopted = slices.Sorted(maps.Keys(adopted))
	for _, id := range c.adopted {
		c.Never = append(c.Never, id+": it was adopted, so it was there before gyrum; declare it absent, and an apply removes it")
	}
	return c, nil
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
