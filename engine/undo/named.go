package undo

import (
	"maps"
	"path"
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/files"
)

// This file has the rules for the adopted resources that a user names with cleanup --adopted.

// Obstacle is why the present state of an adopted resource forbids its removal.
type Obstacle struct {
	// IsChanged is set if it is not as it was last declared. Otherwise, Lost says why an undo could
	// not restore it.
	IsChanged bool
	Lost      string
}

const declareAbsent = "; declare it absent, and an apply removes it"

// whyNever returns why no cleanup removes an adopted thing, whatever its state, or "".
func (t *thing) whyNever() string {
	r := t.builtIn()
	access := baseline.AccessOf(r)
	isAccount := access == baseline.Account || access == baseline.DatabaseAccount
	isKnownPath := declares.WholeContent(r) || r.LinkTarget() != "" || t.Kind == drift.Directory ||
		r.Traits().Render == drift.RenderAptSource

	switch {
	case t.traits == nil:
		return "gyrum has no record of its declaration" + declareAbsent
	case t.Kind == drift.Package:
		return ""
	case t.Kind == drift.Unit && (!t.isPrunable() || gates.Has(t.Name, gates.Admits)):
		return "logins, a firewall or a file system depend on it; to stop it, declare it with state: stopped"
	case isAccount || t.isProject() || t.strategy == drift.Never || !t.isPrunable():
		return "it may hold data, or an undo could not restore it" + declareAbsent
	case t.Kind.IsPath() && !isKnownPath:
		return "the catalog did not keep its content, so it may hold data" + declareAbsent
	}
	return ""
}

// withoutObstacles returns those adopted things that a cleanup can judge like gyrum's own. It lists
// the others if the user has named them.
func (a Applied) withoutObstacles(c *Cleanup, things []*thing) (free []*thing) {
	var last []drift.Resource
	records := c.lastRecords()
	for _, t := range things {
		if t.whyNever() == "" && t.Kind != drift.Unit && t.Kind != drift.Directory {
			last = append(last, records[t.id].Resource(t.id))
		}
	}

	var obstacles map[string]Obstacle
	if len(last) > 0 {
		obstacles = a.Obstacles(last)
	}
	makers, unread := c.on.makersOf(things)

	for _, t := range things {
		list, why := &c.Never, t.whyNever()
		switch obstacle := obstacles[t.id]; {
		case why != "":
		case t.Kind.IsPath() && unread != nil:
			list, why = &c.InUse, "it is unknown whether it belongs to a package: "+unread.Error()
		case makers[t] != "":
			list, why = &c.InUse, "it belongs to the package "+makers[t]
		case obstacle.Lost != "":
			why = "an undo could not restore it, since " + obstacle.Lost + declareAbsent
		case obstacle.IsChanged:
			list, why = &c.Changed, "it is not as the catalog last declared it"
		default:
			free = append(free, t)
			continue
		}

		if slices.Contains(a.Named, t.id) {
			list.add(t.id, why)
		}
	}
	return free
}

// removableIfNamed returns the ids of those things that a cleanup would remove if the user named
// them all.
func (a Applied) removableIfNamed(c *Cleanup, free []*thing, adopted map[string]baseline.Thing, unchanged Unchanged,
) (ids []string) {
	var copies []*thing // judging changes them
	for _, t := range free {
		copies = append(copies, new(*t))
	}

	trial := a.newCleanup(c.on, c.resources)
	things, lines := withNamed(nil, nil, copies)
	trial.judge(things, lines, sparing(without(adopted, free), c.declared), unchanged)
	for _, t := range trial.planned {
		ids = append(ids, t.id)
	}
	return ids
}

// without returns the adopted resources apart from some things.
func without(adopted map[string]baseline.Thing, things []*thing) map[string]baseline.Thing {
	rest := maps.Clone(adopted)
	for _, t := range things {
		delete(rest, t.id)
	}
	return rest
}

// withNamed returns the dropped things and lines of the journal together with some adopted ones,
// which replace what the journal says about them.
func withNamed(things, lines, named []*thing) (allThings, allLines []*thing) {
	if len(named) == 0 {
		return things, lines
	}

	ids, keys := map[string]bool{}, map[string]bool{}
	isReplaced := func(t *thing) bool { return ids[t.id] || keys[t.indexKey()] }
	var last []*thing // of those that are the same
	for _, t := range slices.Backward(named) {
		if !isReplaced(t) {
			last = append(last, t)
		}
		ids[t.id], keys[t.indexKey()] = true, true
	}

	things, lines = slices.DeleteFunc(things, isReplaced), slices.DeleteFunc(lines, isReplaced)
	for _, t := range slices.Backward(last) {
		if t.traits.Render == drift.RenderLines {
			lines = append(lines, t)
		} else {
			things = append(things, t)
		}
	}
	return things, lines
}

// withDeclaredUnits adds to the readers the declared units that no apply has changed. An adopted
// service must stop serving what a cleanup removes, too.
func (c *Cleanup) withDeclaredUnits(readers []*thing) []*thing {
	for i := range c.resources {
		r := &c.resources[i]
		kind, name := r.Owned()
		isKnown := slices.ContainsFunc(readers, func(t *thing) bool { return t.Name == name })
		if kind == drift.Unit && r.CustomTraits == nil && !isKnown {
			readers = append(readers, c.on.thingOfResource(r))
		}
	}
	return readers
}

// whyUnitStays returns why a package or a file stays for the sake of its unit.
func (c *Cleanup) whyUnitStays(unit string) string {
	if c.declared != nil && !c.declared(drift.Unit, unit) {
		return "its unit " + unit + " was adopted, and stays unless --adopted stops it"
	}
	return "a manifest declares its unit " + unit
}

// unmatched returns those of Applied.Named that are no dropped adopted resource, each with the
// reason. dropped has the things that are. One that has gone from the host is no mistake.
func (a Applied) unmatched(c *Cleanup, hostName string, dropped []*thing) (map[string]string, error) {
	if len(a.Named) == 0 {
		return nil, nil
	}
	all, err := baseline.ReadAdopted(c.on.system, a.StateDir)
	if err != nil {
		return nil, err
	}

	reasons := map[string]string{}
	isPresent := hasID(c.resources)
	for _, id := range a.Named {
		was, isAdopted := all.Things[id]
		isAdopted = isAdopted && all.Host == hostName
		i := slices.IndexFunc(dropped, func(t *thing) bool { return t.id == id })

		switch {
		case isPresent(id):
			reasons[id] = "the catalog still declares it; delete it from its role first"
		case i >= 0:
			if why := c.takeover(dropped[i], c.declared); why != "" {
				reasons[id] = why
			}
		case isAdopted && isDeclared(c.declared, indexed{Kind: was.Kind, Name: was.Name, ID: id}, was.Name):
			reasons[id] = "another resource or catalog manages it, or a rule of catalog.yaml ignores it"
		case isAdopted:
		case files.HasWildcard(id):
			reasons[id] = "this flag takes no pattern; write it once for each whole id"
		case path.IsAbs(id):
			reasons[id] = "write the id with its type, as in file:" + id
		default:
			reasons[id] = "no resource with this id was adopted here; a cleanup with --dry-run lists the ids, " +
				"and what gyrum has created needs no flag"
		}
	}
	return reasons, nil
}

// whyAdoptedStays returns what a cleanup says about an adopted thing that the user has not named.
func (c *Cleanup) whyAdoptedStays(t *thing, isRemovable bool) string {
	if t.Kind != drift.Unit {
		if isRemovable {
			return "it was adopted; to remove it, add --adopted and its id"
		}
		return "it was adopted" + declareAbsent
	}

	why := "it was adopted"
	if runs, err := c.on.runs(t.Name); runs || err != nil {
		why += ", and keeps running"
	}
	if isRemovable {
		return why + "; to stop and disable it, add --adopted and its id"
	}
	return why + "; to stop it, declare it with state: stopped and enabled: false, and apply"
}
