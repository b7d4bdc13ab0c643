package apply

import (
	"errors"
	"fmt"
	"slices"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// installer returns the id of the last action of the pass that has not ended and may install a validator, or "".
func (r *run) installer(missing host.Refusal) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if missing.Test != nil {
		return r.repairer(missing)
	}
	for _, s := range slices.Backward(r.pass.todo) {
		if !r.pass.done[s] && s.Resource.ID != missing.Resource && s.MayInstall(missing.Runs) && r.failures.HoldBack(s, &r.Target) == "" {
			return s.Resource.ID
		}
	}
	return ""
}

// repairer returns the id of the last action that has not ended and may make a service's test pass, or "". Actions after one that makes the
// service load its files come too late. The caller holds mu.
func (r *run) repairer(refusal host.Refusal) (id string) {
	for _, s := range r.pass.todo {
		if r.pass.done[s] || !s.Acts() || s.Resource.PrunedLast || r.failures.HoldBack(s, &r.Target) != "" {
			continue
		}
		if refusal.Test.LoadedBy(&s.Resource) {
			break
		}
		isMade := s.Resource.Traits().OwnsA(drift.Directory) && slices.Contains(r.begun, s) // a group makes its directories before the test
		if !isMade && refusal.MayPassAfter(&s.Resource) {
			id = s.Resource.ID
		}
	}
	return id
}

// validatePostponed runs the validators that are installed by now. A refused resource holds others back like one that failed.
func (r *run) validatePostponed() {
	step := func(id string) *plan.Step {
		if i := slices.IndexFunc(r.pass.todo, func(s *plan.Step) bool { return s.Resource.ID == id }); i >= 0 {
			return r.pass.todo[i]
		}
		return nil
	}
	said := ""
	r.postponed.Run(r.work, func(id string) bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		s := step(id)
		return s == nil || r.pass.done[s]
	}, func(id string, why error) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.failed[id] = true
		if why.Error() != said { // all files that a test has seen have the same reason
			r.refused, said = errors.Join(r.refused, fmt.Errorf("%s: %w", id, why)), why.Error()
		}
		if s := step(id); s != nil {
			r.failures.Add(s, id+" "+string(drift.Failed))
		}
	})
}
