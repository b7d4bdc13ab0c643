package apply

import (
	"slices"

	"gyrum.ai/engine/plan"
)

// loadLateInputs adds a further item for each unit of the plan if one of its implied inputs has
// changed after its turn. After a failure, that load only stays due. No group is running.
func (r *run) loadLateInputs() {
	if r.loads() == nil || len(r.failed) > 0 || r.interrupted || r.broken != nil {
		return
	}

	r.pass.isLoadingLate = true
	for _, s := range r.pass.todo {
		mayLoad := s.IsUnit() && s.Acts() && r.failures.HoldBack(s, &r.Target) == ""
		if !mayLoad || r.stop.Err() != nil || !r.loads().HasDueInput(r.work, &s.Resource) {
			continue
		}

		r.mu.Lock()
		delete(r.newServices, s.Resource.ID)
		again := r.addItem(s, r.pass.index[s])
		r.mu.Unlock()
		r.executeGroup(r.work, &plan.Group{Steps: []*plan.Step{again}})
	}
}

// withoutImplied returns the inputs of a step that are not implied.
func withoutImplied(s *plan.Step, inputs []string) []string {
	implied := s.ImpliedInputs()
	return slices.DeleteFunc(inputs, func(input string) bool { return slices.Contains(implied, input) })
}
