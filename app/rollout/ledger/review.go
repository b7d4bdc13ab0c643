package ledger

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"gyrum.ai/app/rollout/updated"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// Review is a host that finds out what has become of its parts of rollouts.
type Review struct {
	Store
	// Examine returns the host's condition with its drift. It is called at most once, and only if a record needs it.
	Examine func() (verdict.Snapshot, error)
	// Unconfirmed is the run that awaits a confirmation, or "".
	Unconfirmed string
	// Soak is the soak whose verdict the controller needs now, if any.
	Soak Soak

	// confirmed are the later changes that this review has found to be confirmed, and soaked those that have passed their soak.
	confirmed, soaked Failures
	// own are the host's records.
	own Failures
}

// Run stores the news of the controller and of the review, and returns all records that the host knows.
func (r Review) Run(news Failures) (Failures, error) {
	all, err := r.Add(news...)
	if err != nil {
		return nil, err
	}
	r.Examine = sync.OnceValues(r.Examine)
	r.own = all.Of(r.Host)
	var reviewed Failures
	for _, f := range slices.Backward(r.own) {
		f, err := r.review(f)
		if err != nil {
			return nil, err
		}
		reviewed = append(reviewed, f)
	}
	_, err = r.Add(reviewed...)
	return all.With(reviewed...), err
}

func (r *Review) review(f Failure) (Failure, error) {
	state := f.State()
	switch {
	case state == Recovered && f.isProvedBy(r.confirmed):
		return r.settle(f), nil
	case state == Recovered && !f.Superseded:
		last, err := Journal(r.Dir).LastChange()
		f.Superseded = last != nil && last.Identity() > f.Rollout
		return f, err
	case state == Passed && f.Rollout == r.Soak.Rollout:
		return r.reviewSoak(f)
	case !state.IsOpen():
		return f, nil
	}
	run, err := Journal(r.Dir).RunOf(f.Rollout)
	if err != nil {
		return f, err
	}
	isUnconfirmed := run != nil && run.ID == r.Unconfirmed
	switch {
	case run != nil && run.UndoneBy != "":
		f.Why = cmp.Or(f.Why, "the change was undone before it had passed")
		return r.review(f.After(Recovered))
	case state.IsUnwell() && run != nil && r.isCompletedUndo(run):
		return f.After(Settled), nil
	case state.IsUnwell():
		return r.reviewHealth(f, isUnconfirmed), nil
	case run == nil: // it has changed nothing
		return f.After(Passed), nil
	case isUnconfirmed:
		return f, nil
	case !run.succeeded:
		return r.reviewHealth(f.Unfinished("the run did not finish"), false), nil
	}
	r.confirmed = append(r.confirmed, f)
	return r.reviewSoak(f)
}

// settle ends the failure of a host that is well again. A failed soak still needs its proof, until one that is as long has passed.
func (r *Review) settle(f Failure) Failure {
	isAsLong := func(later Failure) bool { return later.SoakTime >= f.OwedSoak() }
	if f.OwedSoak() > 0 && !f.isProvedBy(r.soaked.Filter(isAsLong)) {
		return f.After(Recovered)
	}
	return f.After(Settled)
}

// isProvedBy reports whether one of some later changes has changed the same resources. One that has left out resources must have
// changed all of them.
func (f Failure) isProvedBy(changes Failures) bool {
	ids := slices.Collect(maps.Keys(f.Changes))
	return slices.ContainsFunc(changes, func(later Failure) bool {
		skipsSome := later.Partial && slices.ContainsFunc(ids, func(id string) bool { return !later.Touches(id) })
		return !skipsSome && (len(ids) == 0 || slices.ContainsFunc(ids, later.Touches))
	})
}

// reviewHealth finds out whether the host has recovered from a failure.
func (r *Review) reviewHealth(f Failure, isUnconfirmed bool) Failure {
	isProved := f.isProvedBy(r.confirmed)
	showsInHealth := len(f.Findings) > 0 && !f.Latent // a login needs the controller, and a reboot cannot be tried
	switch {
	case !showsInHealth && !isProved:
		return f
	case len(f.Findings) == 0:
		return r.settle(f)
	}
	now, err := r.Examine()
	isKnownToBeWell := err == nil && len(verdict.Remaining(r.openFindings(f), now)) == 0
	if !isKnownToBeWell {
		return f
	}
	if isProved || (!isUnconfirmed && f.hasNothingToProve(now)) {
		return r.settle(f)
	}
	return f.After(Recovered)
}

// isCompletedUndo reports whether a run is an undo that another attempt has completed.
func (r *Review) isCompletedUndo(run *Run) bool {
	undoes := run.log.Start.Origin.Undoes
	return undoes != "" && Journal(r.Dir).WasUndone(undoes)
}

// openFindings returns the findings of a failure, without the failed actions that it shares with an
// earlier attempt which was undone since. These differ from the catalog only because of that undo.
func (r *Review) openFindings(f Failure) []verdict.Finding {
	open := slices.Clone(f.Findings)
	for _, earlier := range r.own {
		isShared := func(found verdict.Finding) bool {
			isSame := func(other verdict.Finding) bool { return other.Subject == found.Subject }
			return found.Kind == verdict.Drift && slices.ContainsFunc(earlier.Findings, isSame)
		}
		if earlier.Rollout >= f.Rollout || !slices.ContainsFunc(open, isShared) {
			continue
		}

		run, _ := Journal(r.Dir).RunOf(earlier.Rollout) // the findings then stay
		if run != nil && run.UndoneBy > f.Rollout {
			open = slices.DeleteFunc(open, isShared)
		}
	}
	return open
}

// hasNothingToProve reports whether a host that is well again runs the whole change, or has rejected it without harm and no longer needs it.
func (f Failure) hasNothingToProve(now verdict.Snapshot) bool {
	isDrift := func(found verdict.Finding) bool { return found.Kind == verdict.Drift }
	isOfChange := func(found verdict.Finding) bool { return isDrift(found) && f.Touches(found.Subject) }
	wasApplied := !slices.ContainsFunc(f.Findings, isDrift)
	return (wasApplied || f.Unchanged) && !slices.ContainsFunc(now.Findings, isOfChange)
}

// reviewSoak reaches the verdict on a confirmed change, if the controller asks for it or the soak is over.
func (r *Review) reviewSoak(f Failure) (Failure, error) {
	if f.Baseline == nil {
		return f.After(Passed), nil
	}
	last, err := Journal(r.Dir).LastChange()
	if err != nil {
		return f, err
	}
	isSuperseded := last != nil && last.Identity() > f.Rollout // that change has a verdict of its own
	isAsked := f.Rollout == r.Soak.Rollout
	switch {
	case isSuperseded:
		return f.After(Passed), nil
	case !isAsked && time.Now().Before(f.SoakEnds):
		return f, nil
	}
	v := r.judge(f)
	switch {
	case v.Result == verdict.Good && r.hasLostEvidence(f):
		f.Why = "the host has rebooted before its soak was judged"
		return f.After(Recovered), nil
	case v.Result == verdict.Good:
		r.soaked = append(r.soaked, f)
		return f.After(Passed), nil
	case v.Result == verdict.Worse:
		if last != nil {
			f.Projects = updated.Failed(last.log.Items, v.Findings)
		}
		return f.Fail("after the soak: "+v.Why(), v.Findings...), nil
	case isAsked:
		return f, errors.New(v.Why())
	}
	return f, nil
}

// hasLostEvidence reports whether the verdict comes after the end of its rollout and after a reboot. A reboot starts failed services
// anew, so their health then says nothing about the soak.
func (r *Review) hasLostEvidence(f Failure) bool {
	now, _ := r.Examine() // an error has prevented a good verdict
	hasRebooted := f.Baseline.BootID != "" && f.Baseline.BootID != now.BootID
	return hasRebooted && !r.isAskedByRollout(f)
}

// isAskedByRollout reports whether the controller that has made a change asks for its verdict.
func (r *Review) isAskedByRollout(f Failure) bool {
	return r.Soak.SameCatalog && r.Soak.Rollout == f.Rollout
}

// judge compares the host with the baseline of a soak. Mere drift counts only against the catalog that was applied.
func (r *Review) judge(f Failure) verdict.Verdict {
	now, err := r.Examine()
	if err != nil {
		return verdict.Verdict{Result: verdict.Unknown, Findings: []verdict.Finding{{Kind: verdict.Unanswered, Text: err.Error()}}}
	}
	hasSameCatalog := r.isAskedByRollout(f)
	now.Findings = slices.DeleteFunc(slices.Clone(now.Findings), func(found verdict.Finding) bool {
		isIgnored := found.Kind == verdict.Drift && slices.Contains(r.Soak.Ignore, found.Subject)
		return isIgnored || (isMereDrift(found) && !hasSameCatalog)
	})
	return verdict.Judge(*f.Baseline, now, verdict.Change{Resources: f.Applied, Partial: f.Partial})
}

// Unfinished returns the record of a run that has failed in no particular action. The host is well once it has the change.
func (f Failure) Unfinished(why string) Failure {
	var missing []verdict.Finding
	for _, id := range slices.Sorted(maps.Keys(f.Changes)) {
		missing = append(missing, verdict.Finding{Kind: verdict.Drift, Subject: id, Text: id + " may not be as declared"})
	}
	return f.Fail(why, missing...)
}

// Harm returns the failed actions of a run, and what its verdict has found besides mere drift. after is the final check, or nil.
func Harm(executed, after *drift.Report) (found []verdict.Finding) {
	for _, it := range executed.Items {
		if it.Result != nil && it.Result.Status == drift.Failed {
			found = append(found, verdict.Finding{Kind: verdict.Drift, Subject: it.Resource.ID, Text: summarize(it.Resource.ID + ": " + it.Result.Error)})
		}
	}
	if after == nil || after.Verdict == nil {
		return found
	}
	return append(found, slices.DeleteFunc(slices.Clone(after.Verdict.Findings), isMereDrift)...)
}

// isMereDrift reports whether a finding is drift that does not mean that a service is out of order.
func isMereDrift(found verdict.Finding) bool {
	return found.Kind == verdict.Drift && !drift.IsDown(found.Aspect)
}
