package prune

import (
	"cmp"
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// This file puts the removals among the declared resources.

// insertRemovals returns the resources with the removals among them. Each removal becomes an input
// of the units and commands that listed the dropped resource.
func (p *Pruner) insertRemovals(
	declared []drift.Resource, removals []undo.Removal, dropped map[string]baseline.Prunable,
) []drift.Resource {
	places := p.newPlaces(declared)
	hasID := map[string]bool{}
	for i := range declared {
		hasID[declared[i].ID] = true
	}

	before := map[int][]drift.Resource{}
	inputs := map[string]map[string][]string{} // by the reader's id and field
	for _, removal := range removals {
		entry := dropped[removal.Key]
		r, isUsable := p.resourceOf(removal, entry.Roles)
		if !isUsable || hasID[r.ID] {
			continue // checks report it as left to a cleanup
		}

		for reader, field := range entry.Readers {
			if inputs[reader] == nil {
				inputs[reader] = map[string][]string{}
			}
			if hasID[reader] && field != "" {
				inputs[reader][field] = append(inputs[reader][field], r.ID)
			}
		}

		hasID[r.ID] = true
		p.State.keys[r.ID] = removal.Key
		p.State.needs[r.ID] = removal.Needs
		at := places.of(&r, entry.Readers)
		before[at] = append(before[at], r)
	}

	resources := make([]drift.Resource, 0, len(declared)+len(removals))
	for i := range len(declared) + 1 {
		slices.SortStableFunc(before[i], func(a, b drift.Resource) int {
			return cmp.Compare(places.roles[a.Role], places.roles[b.Role])
		})
		resources = append(resources, before[i]...)
		if i < len(declared) {
			resources = append(resources, declared[i])
		}
	}

	for i := range resources {
		addInputs(&resources[i], inputs[resources[i].ID])
	}
	return resources
}

// places has positions among the declared resources.
type places struct {
	declared []drift.Resource
	// roles has the order of the roles.
	roles map[string]int
	// ids has the position of each resource, and services that of each role's first unit or project.
	ids, services map[string]int
	// ends caches the position of the first resource of a later role.
	ends map[string]int
}

func (p *Pruner) newPlaces(declared []drift.Resource) places {
	all := places{
		declared: declared, roles: map[string]int{},
		ids: map[string]int{}, services: map[string]int{}, ends: map[string]int{},
	}
	for i, role := range p.Target.Roles {
		all.roles[role.Name] = i
	}

	for i := range slices.Backward(declared) {
		r := &declared[i]
		all.ids[r.ID] = i
		if isService(r) {
			all.services[r.Role] = i
		}
	}
	return all
}

// of returns the position of the resource that follows a removal. Units and files go before the
// first declared unit of their role, so that a renamed service finds its port free, and a renamed
// file is tested without the old one. Each goes before the commands and units of its role that
// react to it. The plan moves what has PrunedLast to its end.
func (all places) of(removal *drift.Resource, readers map[string]string) int {
	at := all.endOf(removal.Role)
	kind, _ := removal.Owned()
	if first, ok := all.services[removal.Role]; ok && (kind.IsPath() || isService(removal)) {
		at = min(at, first)
	}

	for id, field := range readers {
		if i, ok := all.ids[id]; ok && field != "" && all.declared[i].Role == removal.Role {
			at = min(at, i)
		}
	}
	return at
}

func (all places) endOf(role string) int {
	end, ok := all.ends[role]
	if !ok {
		for end < len(all.declared) && all.roles[all.declared[end].Role] <= all.roles[role] {
			end++
		}
		all.ends[role] = end
	}
	return end
}

// addInputs adds ids to the fields of a unit or a command, if it still reacts to inputs.
func addInputs(r *drift.Resource, byField map[string][]string) {
	for field, ids := range byField {
		if r.Field(field) == nil && r.Text("state") != "started" {
			continue
		}

		listed := inputsOf(r, field)
		added := slices.DeleteFunc(ids, func(id string) bool { return slices.Contains(listed, id) })
		if len(added) > 0 {
			setFields(r, map[string]any{field: append(listed, added...)})
		}
	}
}
