package change

import (
	"context"
	"errors"
	"maps"
	"os"
	"slices"

	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/runstate"
	"gyrum.ai/internal/verdict"
)

// putBack restores what a failed apply has pruned, apart from access, unless the rest has
// converged. Units, projects and tested files have to go before their successors come, and a
// service can fail after the last action.
func (r *run) putBack(ctx context.Context, e *engine.Engine, result *apply.Result) {
	hasFailed := result.ExitCode() == drift.ExitError && !result.Interrupted
	if !hasFailed || !slices.ContainsFunc(result.Executed.Items, hasPruned) {
		return
	}
	newest, err := r.state.Newest(mayHaveChanged)
	if err == nil && newest != nil && newest.Summary.RunID != result.Executed.RunID {
		return // the whole apply has been undone
	}
	back := r.unattended(result.Executed.RunID)
	back.Origin.Returns = back.Run
	seen := newResults(r.Observer)
	back.Observer = seen

	hasWorkingSuccessor := len(newlyStarted(result.Executed.Items)) > 0 && failedSuccessor(result) == ""
	if hasWorkingSuccessor {
		r.Observer.Note("checking whether something that was pruned must return; this can take half a minute")
		ctx = verdict.BesideSuccessor(ctx)
	}
	written, err := back.restorePruned(ctx, seen, e.StandingRemovals(ctx, result))

	var restored, missing []string
	for _, id := range slices.Sorted(maps.Keys(seen.last)) {
		it := seen.last[id]
		isRestored := it.Action.Verb == drift.Write || it.Action.Verb != drift.Remove && len(it.BecauseOf) == 0
		switch {
		case it.Result.Status == drift.Applied && isRestored:
			restored = append(restored, id)
		case hasProblem(it):
			missing = append(missing, id+": "+it.Result.Error)
		}
	}
	if err != nil && len(missing) == 0 {
		missing = append(missing, err.Error())
	}
	if written != nil {
		missing = append(missing, written.Impossible...)
		r.Observer.List("The apply has failed, but these stay as it has pruned them, because they govern access:", written.Revoked)
	}
	r.Observer.List("The apply has failed, so what it had pruned is back:", restored)
	if len(newlyStarted(slices.DeleteFunc(slices.Collect(maps.Values(seen.last)), hasProblem))) > 0 {
		r.Observer.List("These are new, and may run beside what is back:", newlyStarted(result.Executed.Items))
	}
	r.Observer.List("The apply has failed, and this could not be put back:", missing)

	if written == nil || !hasWorkingSuccessor {
		return
	}
	err = back.stopAgain(ctx, written.Host, seen.failedReturns(result.Executed.Items))
	if err != nil {
		r.Observer.Note("a unit that could not be put back may still be enabled (%v); "+
			"run systemctl disable --now for it", err)
	}
}

// newlyStarted returns the ids of the units and projects that did not run before their start.
func newlyStarted(items []drift.Item) (ids []string) {
	for _, it := range items {
		if it.Action.Verb == drift.Start && it.WasBegun() && !runstate.Runs(it.Observed) {
			ids = append(ids, it.Resource.ID)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// restorePruned applies the catalog of putBack. standing has the ids of the removals that stay.
func (r *run) restorePruned(ctx context.Context, seen *results, standing []string) (*undo.Return, error) {
	failed, err := r.state.Run(r.Run)
	if err != nil {
		return nil, err
	}

	failed.Log.Records = slices.DeleteFunc(slices.Clone(failed.Log.Records), func(record journal.Record) bool {
		effect := record.Effect
		hasItem := effect != nil && effect.Item >= 0 && effect.Item < len(failed.Log.Items)
		return hasItem && slices.Contains(standing, failed.Log.Items[effect.Item].Resource.ID)
	})

	types, err := r.types()
	if err != nil {
		return nil, err
	}
	dir, err := r.workDir()
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	hasContent, done := host.ContentTest(r.files(), r.Config.StateDir)
	written, err := r.applied(types).WriteReturn(dir, failed.Log, r.copies(failed.Log), hasContent)
	done()
	if err != nil || written.Resources == 0 {
		return written, err
	}
	c := r.partial(dir, written.Host)
	err = r.apply(ctx, c)
	// A service's test refuses all files of a group if one of them collides with its successor, so each gets an attempt of its own.
	refused := seen.refusedFiles()
	if len(refused) < 2 {
		return written, err
	}
	for i := range refused {
		r.Selection.Skip = slices.Delete(slices.Clone(refused), i, i+1)
		err = errors.Join(err, r.apply(ctx, c))
	}
	return written, err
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
		if runstate.IsDown(left.Reason.Code) && slices.ContainsFunc(executed, wasStarted) {
			return left.Resource.ID
		}
	}
	return ""
}

func hasPruned(it drift.Item) bool { return it.Pruned != "" && it.WasBegun() }

func hasProblem(it drift.Item) bool {
	return it.Result.Status == drift.Failed || it.Result.Status == drift.Blocked || it.HeldBack != ""
}

// results is an Observer that keeps the results of a run instead of reporting them.
type results struct {
	Observer
	// last has the last item of each resource.
	last map[string]drift.Item
	// down has the ids of the resources whose last start has failed, or that have gone down since.
	down map[string]bool
}

func newResults(o Observer) *results {
	return &results{Observer: o, last: map[string]drift.Item{}, down: map[string]bool{}}
}

func (*results) Findings([]catalog.Finding) {}

func (s *results) Executed(_ *Outcome, it drift.Item) {
	s.last[it.Resource.ID] = it
	s.down[it.Resource.ID] = it.Action.Verb == drift.Start && hasFailedAction(it)
}

// Finished notes the changes that a postponed test has taken back after their results.
func (s *results) Finished(o *Outcome) {
	if o.Result.After == nil {
		return
	}
	for _, left := range o.Result.After.Items {
		if runstate.IsDown(left.Reason.Code) {
			s.down[left.Resource.ID] = true
		}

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
