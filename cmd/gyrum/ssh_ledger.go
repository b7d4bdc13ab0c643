package main

import (
	"cmp"
	"context"
	"slices"
	"time"

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/exit"
	"gyrum.ai/cmd/gyrum/internal/ledger"
	"gyrum.ai/cmd/gyrum/internal/remote"
	"gyrum.ai/engine"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/verdict"
)

// This file is the host's side of package ledger.

func failureStore(r *remote.Request) ledger.Store {
	return ledger.Store{Dir: r.StateDir, Host: r.Host}
}

// storeFailures serves a request that only tells the host about failures.
func storeFailures(r *remote.Request) *remote.Reply {
	if _, err := failureStore(r).Add(r.Ledger.Failures...); err != nil {
		return remote.Failure(err)
	}
	return &remote.Reply{}
}

// readLedger adds to the reply what the controller has asked about earlier rollouts. It precedes the command, because a check gives up
// the right to write.
func (p *program) readLedger(ctx context.Context) (err error) {
	asked := p.served.request.Ledger
	answer := &p.served.reply.Ledger
	if asked.Position {
		answer.Position, err = ledger.Journal(p.flags.stateDir).Position()
	}
	if asked.Review && err == nil {
		err = p.reviewFailures(ctx)
	}
	return err
}

func (p *program) reviewFailures(ctx context.Context) error {
	r := p.served.request
	if p.state().Applying() != nil { // the host is between two states
		all, err := failureStore(r).Read()
		p.served.reply.Ledger.Failures = all
		return err
	}
	all, err := failureStore(r).Review(r.Ledger.Failures, func() (verdict.Snapshot, error) { return p.condition(ctx) })
	p.served.reply.Ledger.Failures = all
	return err
}

// condition returns the health and the drift of this host. A request without a catalog uses the one that was uploaded last.
func (p *program) condition(ctx context.Context) (verdict.Snapshot, error) {
	c := p.config()
	c.Catalog = cmp.Or(p.served.request.Catalog, remote.LastCatalog(p.flags.stateDir), c.Catalog)
	e, err := engine.Open(c)
	if err != nil {
		return verdict.Snapshot{}, err
	}
	defer e.Close()
	report, err := e.Check(ctx, engine.CheckOptions{})
	if err != nil {
		return verdict.Snapshot{}, err
	}
	return e.Snapshot(ctx).With(drift.Findings(report.Items)), nil
}

// findUndo replaces the run of an undo's request by the one that it stands for on this host. It reports whether that needs a plan.
func (p *program) findUndo(q *change.Request) (bool, error) {
	runs := ledger.Journal(p.flags.stateDir)
	var run *ledger.Run
	var err error
	switch {
	case q.Run == "last":
		run, err = runs.LastChange()
	case journal.IsID(q.Run):
		run, err = runs.RunOf(q.Run)
	}
	if err != nil {
		return false, err
	}
	if run == nil {
		mayNameRun := q.Run != "last" && !p.served.request.Ledger.OnlyRollout
		return mayNameRun, nil
	}
	p.served.reply.Ledger.ToUndo = run
	q.Run = run.ID
	return run.UndoneBy == "", nil
}

// recordOutcome stores how this host's part of a rollout has ended. The controller may be gone by now.
func (p *program) recordOutcome(ctx context.Context, outcome *change.Outcome, failed error) {
	code, _ := exit.Split(failed)
	if err := p.storeOutcome(ctx, outcome, code); err != nil {
		p.say("warning: the result of this rollout was not recorded for other controllers: %v", err)
	}
}

func (p *program) storeOutcome(ctx context.Context, outcome *change.Outcome, code int) error {
	r := p.served.request
	if r.Ledger.Attempt == nil || outcome.Result == nil {
		return nil
	}
	if code == drift.ExitOK {
		if _, err := failureStore(r).Add(r.Ledger.IfGood...); err != nil {
			return err
		}
		if err := p.reviewFailures(ctx); err != nil {
			return err
		}
		return p.beginSoak(ctx)
	}
	failure := *r.Ledger.Attempt
	failure.At = time.Now().UTC()
	if !failure.Explain(outcome.Result.Executed, outcome.Result.After) {
		p.served.reply.Ledger.Harmless = outcome.Result.Err == nil
		return nil
	}
	failure.Unchanged = p.changedNothing(outcome.Result.Executed.RunID)
	p.served.reply.Ledger.Failed = &failure
	_, err := failureStore(r).Add(failure)
	return err
}

// changedNothing reports whether the journal shows that a run began no change of the host.
func (p *program) changedNothing(id string) bool {
	run, err := p.state().Run(id)
	if err != nil || run.Log == nil || len(run.Log.Damage) > 0 {
		return false
	}
	return !slices.ContainsFunc(run.Log.Records, func(rec journal.Record) bool { return rec.Effect != nil })
}

// beginSoak stores what a later verdict needs, in case the controller does not return after the soak.
func (p *program) beginSoak(ctx context.Context) error {
	r := p.served.request
	if r.Ledger.Soak == 0 {
		return nil
	}
	baseline, err := p.condition(ctx)
	if err != nil {
		return err
	}
	baseline = baseline.Settled(baseline)
	soak := *r.Ledger.Attempt
	soak.Unverified = true
	soak.SoakEnds = time.Now().UTC().Add(r.Ledger.Soak)
	soak.Baseline = &baseline
	_, err = failureStore(r).Add(soak)
	return err
}

// interruptedKinds returns the kind of each run that a plan reports as interrupted.
func (p *program) interruptedKinds(plan *drift.Report) map[string]string {
	kinds := map[string]string{}
	for _, cut := range plan.Interrupted {
		if _, known := kinds[cut.RunID]; known {
			continue
		}
		kinds[cut.RunID] = "apply"
		if run, err := p.state().Run(cut.RunID); err == nil {
			kinds[cut.RunID] = run.Summary.Kind
		}
	}
	return kinds
}
