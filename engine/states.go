package engine

import (
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// StateOf returns the state in which the engine's checks have last found a resource, in the words
// of its type. It is empty if none of them has observed the resource.
func (e *Engine) StateOf(id string) drift.State {
	observation, isChecked := e.observations[id]
	if !isChecked {
		return drift.State{}
	}

	resource, _ := e.Resource(id)
	info, err := e.store.Info(resource.Type)
	if err != nil {
		return drift.State{}
	}
	return info.Manifest.StateOf(observation)
}

// keepObservations remembers what a check has seen. The resources that it left out keep theirs.
func (e *Engine) keepObservations(p *plan.Plan) {
	if e.observations == nil {
		e.observations = make(map[string]drift.Observation, len(p.Checked))
	}

	for i := range p.Checked {
		e.observations[p.Checked[i].ID] = p.Observations[i]
	}
}
