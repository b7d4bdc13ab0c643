package ledger

import (
	"cmp"
	"slices"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// Relapse is a known failure to which the undo of a run would return.
type Relapse struct {
	// Service has failed with the earlier state of Resource.
	Service, Resource string
	// First is the oldest failed attempt, whose undo goes further back. It is nil if that is undone,
	// or if the run has succeeded.
	First *Run
}

// RelapseOf returns the failure to which the undo of a run would return. It returns nil if there is
// none, or if the journal cannot be read: that must not keep anybody from an undo.
func (j Journal) RelapseOf(id string) *Relapse {
	return j.relapseOf(id, func(change) bool { return true })
}

// RelapseAfter is RelapseOf for a run of which the caller has the first plan and the executed
// items. It reads that run only if a service has failed before it.
func (j Journal) RelapseAfter(plan, executed *drift.Report) *Relapse {
	planned := Run{ID: executed.RunID, log: &journal.Log{Items: plan.Items}}
	own := Run{ID: executed.RunID, log: &journal.Log{Items: executed.Items}}
	if len(own.failedServices(planned)) == 0 && j.followsSuccess(planned) {
		return nil
	}
	return j.RelapseOf(executed.RunID)
}

// followsSuccess reports whether a run is the newest one, and the one before it, if any, has
// brought the host into sync and left no failed service.
func (j Journal) followsSuccess(r Run) bool {
	ids, err := journal.Applies(fsys.ReadOnly(fsys.System("/")), string(j))
	if err != nil || len(ids) == 0 || ids[len(ids)-1] != r.ID {
		return false
	}
	if len(ids) == 1 {
		return true
	}

	before, _ := j.findAmong(ids[len(ids)-2], func(Run) bool { return true })
	return before != nil && before.hasConverged() && len(before.failedServices(r)) == 0
}

// RelapseBy is like RelapseOf for an undo that leaves a part of the run, and has these actions.
func (j Journal) RelapseBy(id string, actions []drift.Item) *Relapse {
	// A stop may take the service down although its repair stays, also as one of a unit that it needs.
	isStop := func(it drift.Item) bool { return it.Action.Verb == drift.Stop }
	if slices.ContainsFunc(actions, isStop) {
		return j.RelapseOf(id)
	}

	reverting := bySubject(actions)
	return j.relapseOf(id, func(c change) bool { return c.isRevertedBy(reverting) })
}

func (j Journal) relapseOf(id string, isReverted func(change) bool) (relapse *Relapse) {
	var undone Run
	var firstChange string
	open := map[string]bool{} // what that run has changed, until the run before it is found
	_, _ = j.find(func(r Run) bool {
		if r.ID > id {
			return false
		}
		changes := slices.DeleteFunc(r.changes(), func(c change) bool { return isAction(c.Item) })
		if r.ID == id {
			undone = r
			for _, c := range changes {
				if isReverted(c) {
					open[subjectOf(c.Item)] = true
					firstChange = cmp.Or(firstChange, c.Resource.ID)
				}
			}
		}
		if len(open) == 0 {
			return true
		}

		failed := r.failedServices(undone)
		for _, c := range changes {
			at := slices.IndexFunc(failed, func(s failedService) bool { return s.mayRead(c.Item) })
			if at >= 0 && open[subjectOf(c.Item)] {
				relapse = &Relapse{Service: failed[at].name, Resource: c.Resource.ID}
				if r.ID == id { // the run that has written it may follow
					break
				}
				if j.hasFailed(undone) {
					relapse.First = j.firstAttempt(r)
				}
				return true
			}
		}
		if r.ID == id {
			return false
		}

		// A failed unit may read files that are none of its inputs, so any change may be its repair.
		for _, s := range failed {
			if s.hasStayedDown && !j.hasFailed(undone) {
				relapse = cmp.Or(relapse, &Relapse{Service: s.name, Resource: firstChange})
				return true
			}
		}

		isSameService := func(s failedService) bool { return relapse != nil && s.name == relapse.Service }
		wasAttemptInOtherFile := j.hasFailed(r) && j.hasFailed(undone) && slices.ContainsFunc(failed, isSameService)
		if wasAttemptInOtherFile && len(changes) > 0 {
			relapse.First = j.firstAttempt(r)
			return true
		}

		for _, c := range changes {
			delete(open, subjectOf(c.Item))
		}
		return r.hasConverged()
	})
	return relapse
}

// firstAttempt returns the oldest of the failed runs that end with one, or nil if it is undone.
func (j Journal) firstAttempt(r Run) *Run {
	if r.UndoneBy != "" || r.Kind == "undo" || !j.hasFailed(r) {
		return nil
	}
	if earlier := j.RelapseOf(r.ID); earlier != nil {
		return earlier.First
	}
	return &r
}

// failedService is a service that has not worked with what a run has left.
type failedService struct {
	name string
	// start is the run's item for it. Without one, any change of the run may be the cause.
	start *drift.Item
	// hasStayedDown is set if it has failed in the run, and a later one has found it failing.
	hasStayedDown bool
}

func (s failedService) mayRead(input drift.Item) bool {
	return s.start == nil || s.start.HasInput(input)
}

// failedServices returns those that have failed in the run and not worked since, or that another
// run has found failing. If that is the run itself, they have failed with what it has replaced.
func (r Run) failedServices(other Run) (failed []failedService) {
	isEarlier := r.ID < other.ID
	hasOwnFailure := false
	for _, it := range r.log.Items {
		if it.Action.Verb != drift.Start {
			continue
		}

		found := reasonIn(other.log.Items, it.Resource.ID)
		hasFailed := it.Result != nil && it.Result.Status == drift.Failed
		if r.log.After != nil && drift.IsFailing(reasonIn(r.log.After.Items, it.Resource.ID)) {
			hasFailed = true
		}
		hasOwnFailure = hasOwnFailure || hasFailed

		hasWorkedSince := found == "input-changes"
		isKnown := isEarlier && hasFailed && !hasWorkedSince
		if !isKnown && !drift.IsFailing(found) {
			continue
		}

		service := failedService{name: it.Resource.ID, start: &it, hasStayedDown: isKnown && drift.IsFailing(found)}
		if isKnown && len(it.BecauseOf) == 0 { // it was due anyway, so the cause need not be an input
			service.start = nil
		}
		failed = append(failed, service)
	}

	if isEarlier && !hasOwnFailure {
		for _, name := range r.outages() {
			failed = append(failed, failedService{name: name})
		}
	}
	return failed
}

// reasonIn returns the reason code of a resource in the first plan of a run or in a report, or "".
func reasonIn(items []drift.Item, id string) string {
	for _, it := range items {
		if it.Resource.ID == id && it.Pass <= 1 {
			return it.Reason.Code
		}
	}
	return ""
}

// Relapses has the rollouts whose undo would return to a known failure, each with that of
// Relapse.First, or "".
type Relapses map[string]string

// Has reports whether the undo of a rollout would return to a known failure.
func (all Relapses) Has(rollout string) bool {
	_, ok := all[rollout]
	return ok
}

// Relapses returns those among the rollouts of some records.
func (j Journal) Relapses(records ...Failure) Relapses {
	all := Relapses{}
	for _, f := range records {
		run, _ := j.RunOf(f.Rollout) // as in RelapseOf
		if run == nil {
			continue
		}

		relapse := j.RelapseOf(run.ID)
		switch {
		case relapse == nil:
		case relapse.First == nil:
			all[f.Rollout] = ""
		default:
			all[f.Rollout] = relapse.First.Rollout
		}
	}
	return all
}
