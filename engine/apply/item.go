package apply

import (
	"cmp"
	"fmt"
	"slices"

	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
)

// withoutLooking sets the result of a member if its action is not executed whatever the host is like now. The caller holds mu.
func (r *run) withoutLooking(m *member) {
	s, it := m.step, m.item
	endsReplacement := !r.interrupted && s.StartsUnit() && slices.ContainsFunc(s.Follows, isPrunedStop)
	switch {
	case it.Severity == drift.SeverityError && it.Blocked != "":
		m.finish(drift.Blocked, it.Blocked)
	case it.Severity == drift.SeverityError:
		m.finish(drift.Blocked, it.Reason.Text)
	case r.broken != nil:
		m.finish(drift.Skipped, "not begun: the journal can no longer be written")
	case r.stop.Err() != nil && s.Acts() && !endsReplacement:
		r.interrupted = true
		m.finish(drift.Skipped, "not begun: the run was interrupted")
	case !s.Acts():
		m.finish(drift.Skipped, "")
		return
	default:
		by := r.failures.HoldBack(s, &r.Target)
		if by == "" && it.HeldBack != "" { // the plan knows of a blocked successor that comes later
			by = it.HeldBack + " " + string(drift.Blocked)
			if !slices.ContainsFunc(r.pass.todo, func(other *plan.Step) bool { return other.Resource.ID == it.HeldBack }) {
				by = it.HeldBack + " " + string(drift.Skipped)
			}
		}
		switch {
		case by != "":
			m.holdBack(by)
		case r.locksOut(s):
			m.finish(drift.Blocked, "no administrator could log in by SSH without it; give an administrator another "+
				"way in, or close the host on purpose by a local apply with --undo-on never")
		default:
			return
		}
	}
	m.left = true
}

// locksOut reports whether a step must not take the last way in. All such steps are judged
// together, since each of two keys is needless alone.
func (r *run) locksOut(s *plan.Step) bool {
	if !s.IsLastWayIn || r.LocksOut == nil {
		return false
	}

	var acting []drift.Resource
	for _, other := range r.pass.todo {
		if other.IsLastWayIn {
			acting = append(acting, other.Resource)
		}
	}
	return r.LocksOut(r.work, acting)
}

// recheck observes the resources of members just before their actions. A member gets its step as it is now, or a result if its
// action is not executed.
func (r *run) recheck(members []*member) {
	if members[0].step.IsUnit() {
		if err := r.executor.ReloadUnits(r.work); err != nil {
			for _, m := range members {
				m.finish(drift.Blocked, "before it: "+err.Error())
			}
			return
		}
	}
	steps := make([]*plan.Step, len(members))
	ours := make([]bool, len(members))
	r.mu.Lock()
	for i, m := range members {
		steps[i] = m.step
		ours[i] = m.step.Derived || r.changes.Disturb(m.step) || m.step.IsUnit() && r.reloaded
	}
	r.mu.Unlock()

	changing := func(now *plan.Step) drift.Changing {
		remaining := r.remainingInputs(now)
		// As for a rerun, the plugin restarts a unit that is its own input.
		if r.isRestarted(now.Resource.ID) || r.hasStartedEarly(now) {
			remaining.Inputs = append(remaining.Inputs, now.Resource.ID)
		}
		return remaining
	}
	rechecked := plan.Recheck(r.work, r.BeforeAction(r.work), steps, changing)
	r.BlockExposingNow(rechecked)
	for i, now := range rechecked {
		r.compare(members[i], now, ours[i])
		r.noteStart(members[i], now)
	}
}

// remainingInputs returns what later steps of the pass will still change of a step's inputs. It
// leaves the implied ones to loadLateInputs.
func (r *run) remainingInputs(s *plan.Step) drift.Changing {
	r.mu.Lock()
	defer r.mu.Unlock()

	remaining := r.pass.changes.Remaining(s, func(other *plan.Step) bool { return r.pass.done[other] })
	remaining.Inputs = withoutImplied(s, remaining.Inputs)
	return remaining
}

// compare takes what a member's resource is like just before its action. ours reports whether this run may have changed it.
func (r *run) compare(m *member, now *plan.Step, ours bool) {
	s := m.step
	wasInLoop := s.IsUnit() && s.Decision.Reason.Code == "crash-loop"
	if wasInLoop && isUp(now) {
		now = s // its start resets the count of restarts, and watches whether this run lasts
	}

	ours = ours || s.IsUnit() && r.Origin.Returns != "" // a loop of the failed apply goes on
	hasFailedSince := s.IsUnit() && r.Origin.Undoes != "" && stateOf(now).ActiveState == "failed"
	ours = ours || hasFailedSince // a loop of the undone apply has reached the limit on starts
	d := now.Decision
	wasUnwell := wasInLoop || s.Decision.Reason.Code == "unhealthy"
	ours = ours || wasUnwell && (d == nil || d.Verb != drift.Start) // any action, or time, can heal a service
	ours = ours || s.IsUnit() && failing(s.Decision) && failing(d)
	// A service may write at any time.
	isSpared := d != nil && d.Verb == drift.Noop && d.Reason.Code == plan.ReasonDirectoryKept
	switch reason := now.Observation.Unobservable; {
	case isSpared:
		m.finish(drift.Skipped, d.Reason.Text)
	case reason != nil:
		m.finish(drift.Blocked, "just before the action it could no longer be observed: "+reason.Text)
	case !ours && !r.Unchanged(s, now):
		m.finish(drift.Blocked, fmt.Sprintf("it is no longer as it was when the plan was made (%s), and this run did not change it; "+
			"check again and confirm the new plan", presentState(now)))
	case d == nil:
		m.finish(drift.Skipped, outcome.Needless)
	case d.Blocked != "":
		m.finish(drift.Blocked, d.Blocked)
	case d.Severity == drift.SeverityError:
		m.finish(drift.Blocked, d.Reason.Text)
	case d.Verb == drift.Noop:
		m.finish(drift.Skipped, outcome.NeedlessBut(d.Reason.Text))
	case r.unconfirmedDiscards(now) != "":
		m.finish(drift.Blocked, "it would discard what the confirmed plan did not name ("+r.unconfirmedDiscards(now)+"); check again and confirm the new plan")
	case r.missing(s, d) != nil:
		need := *r.missing(s, d)
		m.finish(drift.Blocked, plan.NeedText(need)+s.ExpectedFrom(need))
		r.reportOnce(m, need)
	default:
		m.now = now
		it := &m.item
		it.Action = drift.Action{Verb: d.Verb, Params: d.Params}
		it.Observed = plan.OrNull(now.Observation.Observed)
		it.Reason, it.Changes = d.Reason, d.Changes // they belong to what was observed now
		if d.Reason.Code == "input-changes" && r.hasStartedEarly(now) {
			it.Reason.Text = startedEarly
		}
		if r.isRestarted(s.Resource.ID) {
			it.Reason.Text = startedBeforeFile
			m.note = startedBeforeFile
		}
		if !plan.SameAction(s.Decision, d) {
			it.Note = plan.JoinNotes(it.Note, "recomputed after earlier actions; the plan said "+string(s.Decision.Verb))
		}
	}
}

// reportOnce lets the first member that lacks something hold back the later ones that lack it too.
func (r *run) reportOnce(m *member, need drift.Need) {
	r.mu.Lock()
	defer r.mu.Unlock()

	lack := need.Kind + " " + need.Name
	first := cmp.Or(r.lacking[lack], m.step.Resource.ID)
	r.lacking[lack] = first
	if first != m.step.Resource.ID {
		m.sharesCause = true
		m.holdBack(first + " " + string(drift.Blocked))
	}
}

// missing returns the first thing that an action needs and that nothing will bring any more. What a step of the same group brings
// is still to come.
func (r *run) missing(s *plan.Step, d *drift.Decision) *drift.Need {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, need := range d.Needs {
		if provider := s.Provider(need); provider == nil || r.pass.done[provider] {
			return &d.Needs[i]
		}
	}
	return nil
}

func presentState(now *plan.Step) string {
	if now.Decision == nil {
		return "it is as declared now"
	}
	return "now: " + now.Decision.Reason.Text
}

// isUp reports whether a unit that must run was found running, and needs at most a reload.
func isUp(s *plan.Step) bool {
	if s.Decision == nil {
		return s.Observation.Unobservable == nil
	}
	return s.Decision.Reason.Code == "outdated" || s.Decision.Reason.Code == "freshness-unknown"
}

// failing reports whether a decision starts a service in one of the states that a crashing service passes through by itself.
func failing(d *drift.Decision) bool {
	return d != nil && d.Verb == drift.Start && drift.IsFailing(d.Reason.Code)
}
