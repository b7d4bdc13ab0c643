package apply

import (
	"errors"
	"fmt"
	"slices"

	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// restoreReplaced starts and enables again the units that the pass retired for a successor that then failed. A successor often needs the
// old unit's port, so it cannot be tried first. No group is running. A pruned unit may have lost more than its state, and is left to the caller.
func (r *run) restoreReplaced() {
	failed := func(s *plan.Step) bool {
		return r.failed[s.Resource.ID] || !slices.Contains(r.begun, s) && r.failures.HoldBack(s, &r.Target) != ""
	}
	for _, old := range r.pass.todo {
		successor, before := old.Unreplaced(failed)
		if successor == nil || old.Resource.Pruned != "" || r.broken != nil || !slices.Contains(r.begun, old) {
			continue
		}
		outcome := "was restored"
		if err := r.restore(before); err != nil {
			outcome = "could not be restored: " + err.Error()
		}
		r.failed[old.Resource.ID] = true
		r.refused = errors.Join(r.refused, fmt.Errorf("%s did not replace %s, which %s", successor.Resource.ID, old.Resource.ID, outcome))
	}
}

// restore brings a resource to what the step declares.
func (r *run) restore(s *plan.Step) error {
	now := plan.Recheck(r.work, r.BeforeAction(r.work), []*plan.Step{s}, nil)[0]
	switch d := now.Decision; {
	case now.Observation.Unobservable != nil:
		return errors.New(now.Observation.Unobservable.Text)
	case d == nil:
		return nil
	case !now.Acts():
		return errors.New(d.Reason.Text)
	default:
		action := drift.Action{Verb: d.Verb, Params: d.Params}
		return r.executor.Apply(r.work, []drift.ApplyInput{{Resource: s.Resource, Observation: now.Observation, Action: action}})[0].Err
	}
}

// successorUnits returns the names of the units among some steps that take the place of one which
// their items stop.
func successorUnits(steps []*plan.Step, items []drift.Item) (names []string) {
	var ids []string
	for i := range items {
		ids = append(ids, items[i].Successors...)
	}

	for _, s := range steps {
		if s.IsUnit() && slices.Contains(ids, s.Resource.ID) {
			_, name := s.Resource.Owned()
			names = append(names, name)
		}
	}
	return names
}

// sharesPredecessor reports whether a group and one of the later ones start successors of one unit.
func (r *run) sharesPredecessor(g *plan.Group, later []*plan.Group) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, old := range r.pass.todo {
		successors := r.items[r.pass.index[old]].Successors
		isSuccessor := func(s *plan.Step) bool { return s.Acts() && slices.Contains(successors, s.Resource.ID) }
		hasSuccessor := func(g *plan.Group) bool { return slices.ContainsFunc(g.Steps, isSuccessor) }
		if len(successors) > 0 && hasSuccessor(g) && slices.ContainsFunc(later, hasSuccessor) {
			return true
		}
	}
	return false
}

func isPrunedStop(s *plan.Step) bool {
	return s.Resource.Pruned != "" && s.Acts() && s.Decision.Verb == drift.Stop
}
