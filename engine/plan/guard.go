package plan

import (
	"context"
	"slices"

	"gyrum.ai/internal/drift"
)

// guard blocks the steps that Options.Guard refuses. What exists only because of them is held back.
func (o *Options) guard(ctx context.Context, steps []*Step) {
	actions := map[string]drift.Verb{}
	for _, s := range steps {
		if s.Acts() && s.heldBackBy == "" {
			actions[s.Resource.ID] = s.Decision.Verb
		}
	}
	if o.Guard == nil || len(actions) == 0 {
		return
	}
	refused, why := o.Guard(ctx, actions)
	if why == "" {
		return
	}
	causes := slices.DeleteFunc(slices.Clone(steps), func(s *Step) bool { return !slices.Contains(refused, s.Resource.ID) })
	for _, s := range causes {
		if !slices.ContainsFunc(s.becauseOf, func(id string) bool { return slices.Contains(refused, id) }) {
			s.blocked = why
		}
	}
	markHeldBack(steps, &o.Target)
}
