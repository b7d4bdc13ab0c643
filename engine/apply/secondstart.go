package apply

import (
	"slices"

	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// secondStarts has what a pass has put off until its end: the units that were not running and
// failed to start, and the steps that such a failure holds back. A later action may remove the
// cause, as when it moves another service off the unit's port. The run's mu guards it.
type secondStarts struct {
	failed []failedStart
	// holds decides which steps join waiting.
	holds   plan.Failures
	waiting []*plan.Step
	// applied counts the actions of the pass that have succeeded.
	applied int
	// haveBegun is set at the end of the pass, when nothing is put off any more.
	haveBegun bool
}

// failedStart is a member whose intent is recorded, but not yet its outcome.
type failedStart struct {
	*member
	// appliedBefore is how many actions had succeeded before its group.
	appliedBefore int
}

// putsOff reports whether a step has to wait for a second start, and remembers it if so.
func (a *secondStarts) putsOff(s *plan.Step, target *plan.Target) bool {
	if a.haveBegun || !s.Acts() || a.holds.HoldBack(s, target) == "" {
		return false
	}

	a.holds.Add(s, s.Resource.ID)
	a.waiting = append(a.waiting, s)
	return true
}

// withoutFailedStarts puts off the members that failed to start a unit, and returns the others.
func (r *run) withoutFailedStarts(members []*member) []*member {
	r.mu.Lock()
	defer r.mu.Unlock()
	again := &r.pass.again
	before := again.applied

	return slices.DeleteFunc(members, func(m *member) bool {
		if m.item.Result.Status == drift.Applied {
			again.applied++
		}
		isFailedStart := m.item.Result.Status == drift.Failed && m.now != nil && m.step.StartsUnit()
		// A oneshot service is a command, such as a migration, that may have done half of its work.
		mayBeRepeated := isFailedStart && !m.now.IsOneshot()
		if !mayBeRepeated || again.haveBegun {
			return false
		}

		again.failed = append(again.failed, failedStart{m, before})
		again.holds.Add(m.step, m.step.Resource.ID)
		return true
	})
}

// startAgain repeats each failed start once, if another action has succeeded since. Then it goes
// through the steps that have waited. No group is running.
func (r *run) startAgain() {
	again := &r.pass.again
	again.haveBegun = true

	for _, start := range again.failed {
		mayWork := again.applied > start.appliedBefore && r.failures.HoldBack(start.step, &r.Target) == ""
		if mayWork && r.stop.Err() == nil && r.broken == nil {
			r.repeatStart(start.member)
		}
		r.end([]*member{start.member})
	}
	r.inTurn(plan.Groups(again.waiting, &r.Target, false))
}

// repeatStart replaces the result of a failed start by that of a second one.
func (r *run) repeatStart(m *member) {
	err := r.executor.ReloadUnits(r.work)
	if err == nil {
		err = r.restore(m.step)
	}
	if err != nil {
		m.item.Result.Note = plan.JoinNotes(m.item.Result.Note, "a second start after the other actions failed too")
		m.item.Result.Error = err.Error()
		return
	}

	const note = "its first start failed; it was started again after the other actions"
	m.item.Result = &drift.Result{Status: drift.Applied, Note: note, DurationMS: m.item.Result.DurationMS}
}
