package serve

import (
	"cmp"
	"context"
	"fmt"
	"maps"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/engine"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/patch"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/advice"
)

// This file is the host's side of package ledger.

func failureStore(r *remote.Request) ledger.Store {
	return ledger.Store{Dir: r.StateDir, Host: r.Host}
}

// record stores the records of which the controller tells the host.
func (s *Session) record(context.Context) error {
	_, err := failureStore(s.Request).Add(s.Request.Ledger.Failures...)
	return err
}

// FailedRollouts returns those that have failed on the host and are not settled, if the controller has asked for a review.
func (s *Session) FailedRollouts() ledger.Failures {
	return s.reply.Ledger.Failures.Of(s.Request.Host).Where(func(state ledger.State) bool { return state.IsUnwell() || state == ledger.Recovered })
}

// readLedger adds to the reply what the controller has asked about earlier rollouts. It precedes the command, because a check gives up
// the right to write.
func (s *Session) readLedger(ctx context.Context) (err error) {
	asked := s.Request.Ledger
	answer := &s.reply.Ledger
	if asked.Position {
		answer.Position, err = ledger.Journal(s.Request.StateDir).Position()
	}
	if asked.Review && err == nil {
		err = s.review(ctx, asked.Failures...)
	}
	return err
}

// review stores news, and answers with all records as they are now.
func (s *Session) review(ctx context.Context, news ...ledger.Failure) error {
	store := failureStore(s.Request)
	if s.state().Applying() != nil { // the host is between two states
		return s.answer(store.Add(news...))
	}
	unconfirmed, err := change.Runner{Config: s.program.Config()}.Unconfirmed()
	if err != nil {
		return err
	}
	review := ledger.Review{Store: store, Unconfirmed: unconfirmed.Run, Soak: s.Request.Ledger.Soak}
	review.Examine = func() (verdict.Snapshot, error) { return s.condition(ctx) }
	return s.answer(review.Run(news))
}

// answer adds records to the reply, without what only the host needs.
func (s *Session) answer(all ledger.Failures, err error) error {
	for _, f := range all {
		f.Baseline = nil
		f.Applied = nil
		s.reply.Ledger.Failures = s.reply.Ledger.Failures.With(f)
	}
	s.addRelapses(all.Of(s.Request.Host).Where(ledger.State.IsUnwell)...)
	return err
}

// addRelapses tells the controller for which of some records it must not advise an undo.
func (s *Session) addRelapses(records ...ledger.Failure) {
	relapses := ledger.Journal(s.Request.StateDir).Relapses(records...)
	maps.Copy(relapses, s.reply.Ledger.Relapses)
	s.reply.Ledger.Relapses = relapses
}

// condition returns the health and the drift of this host. A request without a catalog uses the one that was uploaded last.
func (s *Session) condition(ctx context.Context) (verdict.Snapshot, error) {
	c := s.program.Config()
	c.Catalog = cmp.Or(s.Request.Catalog, remote.LastCatalog(s.Request.StateDir), c.Catalog)
	c.Derived = true
	e, err := engine.Open(c)
	if err != nil {
		return verdict.Snapshot{}, err
	}
	defer e.Close()
	report, err := e.Check(ctx, engine.CheckOptions{})
	if err != nil {
		return verdict.Snapshot{}, err
	}
	now := e.Judge().Snapshot(ctx).With(drift.Findings(report.Items))
	now.BootID = cmp.Or(now.BootID, patch.BootID())
	return now, nil
}

// findUndo replaces the run of an undo's request by the one that it stands for on this host. It reports whether that needs a plan.
func (s *Session) findUndo(q *change.Request) (bool, error) {
	runs := ledger.Journal(s.Request.StateDir)
	s.reply.Ledger.Sources, _ = runs.Sources() // they only serve for advice
	var run *ledger.Run
	var err error
	switch {
	case len(q.Projects) > 0:
		run, err = runs.PatchOf(q.Run, q.Projects)
	case q.Run == "last":
		run, err = runs.LastChange()
	case journal.IsID(q.Run):
		run, err = runs.RunOf(q.Run)
	}
	if err != nil {
		return false, err
	}
	if run == nil {
		mayNameRun := q.Run != "last" && !s.Request.Ledger.OnlyRollout
		return mayNameRun, nil
	}
	failures, _ := failureStore(s.Request).Read() // they only serve for advice
	run.FirstAttempt = failures.FirstAttempt(s.Request.Host, run.Rollout).Rollout
	run.ListChanges()
	s.reply.Ledger.ToUndo = run
	q.WasLast = q.Run == "last"
	q.Run = run.ID
	q.Projects = run.Projects
	if run.UndoneBy == "" {
		return true, nil
	}
	return false, s.findUnconfirmedUndo(run.ID)
}

// findUnconfirmedUndo tells the controller if the undo of a run still awaits its new login. It
// returns an error if the timer will take that undo back, and this login cannot prevent it.
func (s *Session) findUnconfirmedUndo(run string) error {
	u, err := change.Runner{Config: s.program.Config()}.Unconfirmed()
	if err != nil || u.Undoes != run {
		return err
	}
	if u.WillRevert() && u.Login == nil {
		confirm := advice.Command("confirm")
		return fmt.Errorf("the host takes an earlier attempt at this undo back, unless you first run %s", confirm)
	}
	s.reply.Unconfirmed = u
	return nil
}

// interruptedKinds returns the kind of each run that a plan reports as interrupted.
func (s *Session) interruptedKinds(plan *drift.Report) map[string]string {
	kinds := map[string]string{}
	for _, cut := range plan.Interrupted {
		if _, known := kinds[cut.RunID]; known {
			continue
		}
		kinds[cut.RunID] = "apply"
		if run, err := s.state().Run(cut.RunID); err == nil {
			kinds[cut.RunID] = run.Summary.Kind
		}
	}
	return kinds
}
