package change

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"slices"

	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// putBack restores what a failed apply has pruned, apart from access, unless the rest has
// converged. Units, projects and tested files have to go before their successors come, and a
// service can fail after the last action.
func (r *run) putBack(ctx context.Context, e *engine.Engine, result *apply.Result) {
	hasStopped := slices.ContainsFunc(result.Executed.Items, isPrunedStop)
	hasFailed := result.ExitCode() == drift.ExitError && (hasStopped || !result.Interrupted)
	if !hasFailed || !slices.ContainsFunc(result.Executed.Items, hasPruned) {
		return
	}
	newest, err := r.state.Newest(mayHaveChanged)
	if err == nil && newest != nil && newest.Summary.RunID != result.Executed.RunID {
		return // the whole apply has been undone
	}

	if hasStopped {
		r.Observer.Note("checking whether something that was pruned must return; this can take half a minute")
	}
	inTheWay := e.Pruner().ServicesInTheWay(ctx, result)
	ctx = context.WithoutCancel(ctx) // Ctrl-C ends only the wait
	isInTheWay := func(it drift.Item) bool { return slices.Contains(inTheWay, it.Resource.ID) }
	stop := r.takeBack(ctx, result, isInTheWay)
	r.Observer.List("These new services were stopped, so that the old ones can return:", stop.done)

	standing := e.Pruner().StandingRemovals(ctx, result)
	back := r.takeBack(ctx, result, func(it drift.Item) bool {
		return it.Pruned != "" && !slices.Contains(standing, it.Resource.ID)
	})
	r.Observer.List("The apply has failed, but these stay as it has pruned them, because they govern access:",
		back.revoked)
	r.Observer.List("The apply has failed, so what it had pruned is back:", back.done)
	r.Observer.List("The apply has failed, and this could not be put back:",
		slices.Concat(back.failed, back.impossible))
	r.Observer.List("The apply has failed, but these stay stopped:", stoppedAmong(result, standing))

	// An old unit that cannot run would keep restarting, and could take a port at the next boot.
	lost := r.takeBack(ctx, back.first, func(it drift.Item) bool {
		isItsStop := func(old drift.Item) bool { return isPrunedStop(old) && old.Resource == it.Resource }
		return slices.ContainsFunc(result.Executed.Items, isItsStop) && hasFailedAction(back.last[it.Resource.ID])
	})
	isBack := func(it drift.Item) bool { return isPrunedStop(it) && slices.Contains(back.done, it.Resource.ID) }
	failed := slices.Concat(stop.failed, lost.failed)
	if lost.first == nil && slices.ContainsFunc(result.Executed.Items, isBack) {
		e.Pruner().ForgetFailures(ctx, inTheWay)
	} else {
		again := r.takeBack(ctx, stop.first, isInTheWay)
		r.Observer.List("These new services are again as the apply had left them:", again.done)
		failed = append(failed, again.failed...)
	}
	r.Observer.List("These could not be stopped or started again:", failed)
}

// stoppedAmong returns those of some removals that have stopped a running unit or project.
func stoppedAmong(result *apply.Result, removals []string) (ids []string) {
	for _, it := range result.Executed.Items {
		hasStopped := isPrunedStop(it) && it.Result.Status == drift.Applied && drift.IsRunning(it.Observed)
		if hasStopped && slices.Contains(removals, it.Resource.ID) {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// takeBack reverts the chosen items of a run, which may be nil, as a part of the failed apply.
func (r *run) takeBack(ctx context.Context, of *apply.Result, isChosen func(drift.Item) bool) *results {
	seen := &results{Observer: r.Observer, last: map[string]drift.Item{}}
	if of == nil || !slices.ContainsFunc(of.Executed.Items, isChosen) {
		return seen
	}
	back := r.unattended(of.Executed.RunID)
	back.Origin.Returns = r.outcome.Result.Executed.RunID
	back.Observer = seen
	err := back.applyReturn(ctx, seen, isChosen)

	for _, id := range slices.Sorted(maps.Keys(seen.last)) {
		it := seen.last[id]
		isRestored := it.Action.Verb == drift.Write || it.Action.Verb != drift.Remove && len(it.BecauseOf) == 0
		switch {
		case it.Result.Status == drift.Applied && isRestored:
			seen.done = append(seen.done, id)
		case it.Result.Status == drift.Failed, it.Result.Status == drift.Blocked, it.HeldBack != "":
			seen.failed = append(seen.failed, id+": "+it.Result.Error)
		}
	}
	if err != nil && len(seen.failed) == 0 {
		seen.failed = append(seen.failed, err.Error())
	}
	return seen
}

// applyReturn applies the catalog of takeBack.
func (r *run) applyReturn(ctx context.Context, seen *results, isChosen func(drift.Item) bool) error {
	failed, err := r.state.Run(r.Run)
	if err != nil {
		return err
	}
	for i, it := range failed.Log.Items { // WriteReturn reverts those that count as pruned
		failed.Log.Items[i].Pruned = ""
		if isChosen(it) {
			failed.Log.Items[i].Pruned = it.Resource.ID
		}
	}

	types, err := r.types()
	if err != nil {
		return err
	}
	dir, err := r.workDir()
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	hasContent, done := host.ContentTest(r.files(), r.Config.StateDir)
	copies, closeCopies := r.copies(failed.Log)
	written, err := r.applied(types).WriteReturn(dir, failed.Log, copies, hasContent)
	closeCopies()
	done()
	if err != nil {
		return err
	}
	seen.revoked = written.Revoked
	seen.impossible = written.Impossible
	if written.Resources == 0 {
		return nil
	}

	c := r.partial(dir, written.Host)
	err = r.apply(ctx, c)
	// A service's test refuses all files of a group if one of them collides with its successor, so each gets an attempt of its own.
	refused := seen.refusedFiles()
	if len(refused) < 2 {
		return err
	}
	for i := range refused {
		r.Selection.Skip = slices.Delete(slices.Clone(refused), i, i+1)
		err = errors.Join(err, r.apply(ctx, c))
	}
	return err
}

// failedSuccessor returns a service that an apply which has pruned something has started, and that is down at its end. It returns "" if
// there is none.
func failedSuccessor(result *apply.Result) string {
	executed := result.Executed.Items
	if !slices.ContainsFunc(executed, hasPruned) {
		return ""
	}
	for _, left := range result.After.Items {
		wasStarted := func(it drift.Item) bool {
			return it.Resource.ID == left.Resource.ID && it.Action.Verb == drift.Start && it.WasBegun()
		}
		if drift.IsDown(left.Reason.Code) && slices.ContainsFunc(executed, wasStarted) {
			return left.Resource.ID
		}
	}
	return ""
}

func hasPruned(it drift.Item) bool { return it.Pruned != "" && it.WasBegun() }

func isPrunedStop(it drift.Item) bool { return hasPruned(it) && it.Action.Verb == drift.Stop }

// results is an Observer that keeps the results of a run instead of reporting them.
type results struct {
	Observer
	// last has the last item of each resource.
	last map[string]drift.Item
	// first is the result of the first run, or nil.
	first *apply.Result
	// done has ids, and the others have lines for the user.
	done, failed, impossible, revoked []string
}

func (*results) Findings([]catalog.Finding) {}

func (s *results) Executed(_ *Outcome, it drift.Item) { s.last[it.Resource.ID] = it }

// Finished notes the changes that a postponed test has taken back after their results.
func (s *results) Finished(o *Outcome) {
	s.first = cmp.Or(s.first, o.Result)
	if o.Result.After == nil {
		return
	}
	for _, left := range o.Result.After.Items {
		it, isKnown := s.last[left.Resource.ID]
		if isKnown && left.Severity == drift.SeverityDrift && it.Result.Status == drift.Applied {
			it.Result = &drift.Result{Status: drift.Failed, Error: "it collides with what the apply has changed"}
			s.last[left.Resource.ID] = it
		}
	}
}

// refusedFiles returns the sorted ids of the paths whose actions have failed.
func (s *results) refusedFiles() (ids []string) {
	for id, it := range s.last {
		if it.Result.Status == drift.Failed && canonical.Members(it.Declared).Text("path") != "" {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}
