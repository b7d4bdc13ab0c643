package plugin

import "gyrum.ai/internal/drift"

// Observations has what a series of checks has last seen of each resource. The zero value is empty.
type Observations struct {
	store *Store
	byID  map[string]typedObservation
}

type typedObservation struct {
	typ string
	drift.Observation
}

// Keep remembers what the plugins of a store have found of some resources, in the same order. The
// other resources keep their observations.
func (o *Observations) Keep(store *Store, resources []drift.Resource, found []drift.Observation) {
	if o.byID == nil {
		o.byID = make(map[string]typedObservation, len(resources))
	}

	o.store = store
	for i := range resources {
		o.byID[resources[i].ID] = typedObservation{resources[i].Type, found[i]}
	}
}

// StateOf returns the state of a resource in the words of its type. It is empty if no check has
// observed the resource.
func (o *Observations) StateOf(id string) drift.State {
	last, isChecked := o.byID[id]
	if !isChecked {
		return drift.State{}
	}

	p, err := o.store.pair(last.typ)
	if err != nil {
		return drift.State{}
	}
	return p.manifest.StateOf(last.Observation)
}
