package plan

import (
	"encoding/json"
	"slices"

	"gyrum.ai/internal/drift"
)

// ImpliedInputs returns the paths that a unit's step has observed as inputs which the unit does not
// list.
func (s *Step) ImpliedInputs() []string {
	if !s.IsUnit() {
		return nil
	}

	var facts struct {
		Reloads  []string `json:"implied_reloads"`
		Restarts []string `json:"implied_restarts"`
	}
	_ = json.Unmarshal(OrNull(s.Observation.Facts), &facts) // facts of another form are not a unit's
	return append(facts.Reloads, facts.Restarts...)
}

// lacksOnlyImplied reports whether a unit has yet to load some inputs, and all of them are implied.
// Those never turn a reload into a restart.
func (s *Step) lacksOnlyImplied() bool {
	var facts struct {
		Stale []string `json:"stale_inputs"`
	}
	_ = json.Unmarshal(OrNull(s.Observation.Facts), &facts) // facts of another form are not a unit's

	implied := s.ImpliedInputs()
	isListed := func(input string) bool { return !slices.Contains(implied, input) }
	return len(facts.Stale) > 0 && !slices.ContainsFunc(facts.Stale, isListed)
}

// awaited returns the steps that change an input of s, and that it waits for. A unit that has
// something to load before a command which may use it does not wait for an implied input behind
// that command: certbot needs the site that proves a name, and the site with TLS needs certbot.
// The apply has the unit load that input later.
func (q *queue) awaited(s *Step, changes *Changes, steps []*Step) []*Step {
	inputs := changes.inputsOf(s)
	implied := s.ImpliedInputs()

	first := s.position
	if s.Derived && len(inputs) > 0 {
		earliest := slices.MinFunc(inputs, func(a, b input) int { return a.by.position - b.by.position })
		first = max(first, earliest.by.position)
	}
	command := len(steps)
	for i := first + 1; len(implied) > 0 && i < command; i++ {
		if steps[i].Acts() && steps[i].Decision.Verb == drift.Run && q.hasRoleOf(steps[i], s) {
			command = i
		}
	}

	var awaited []*Step
	for _, in := range inputs {
		if in.by.position < command || !slices.Contains(implied, in.name) {
			awaited = append(awaited, in.by)
		}
	}
	return awaited
}
