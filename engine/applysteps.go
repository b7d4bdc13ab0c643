package engine

import (
	"context"
	"errors"
	"slices"
	"sync"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
)

// addSteps lists, in their order, the steps that accompany the actions of an apply. A step that does not concern this apply does nothing.
// All of them run while the host is locked. The caller's Ended follows the last one.
func (e *Engine) addSteps(ctx context.Context, o *apply.Options, runsHealthCommands bool) {
	judge := e.Judge()
	judge.RunsCommands = runsHealthCommands
	verdict := judge.Follow(o)
	keeper := e.newBaselineKeeper(o)
	callers := o.Begun
	work := context.WithoutCancel(ctx)

	var observed sync.Once
	observeBefore := func(plan *drift.Report) { observed.Do(func() { verdict.ObserveBefore(work, plan) }) }
	hasCommand := func(r drift.Resource) bool { return declares.HealthCommand(&r) != nil }
	if e.patch == nil && !slices.ContainsFunc(e.target.Resources, hasCommand) { // a command needs a recorded run
		o.LookAhead = observeBefore
	}

	o.Begun = func(run string, plan *drift.Report) error {
		if err := e.beginPatch(); err != nil {
			return err
		}
		observeBefore(plan)
		if callers != nil { // in gyrum, the guard against lock-outs
			if err := callers(run, plan); err != nil {
				return err
			}
		}
		diffsRecorded := make(chan error)
		go func() { diffsRecorded <- e.recordDiffs(ctx, run, plan) }()
		e.logError(keeper.begin(work, run, plan))
		e.logError(<-diffsRecorded)
		return nil
	}
	look := o.NewObserver
	o.NewObserver = func(ctx context.Context) plan.Observer {
		verdict.LetProjectsSettle(ctx)
		return look(ctx)
	}
	o.Verify = func(after *drift.Report) error {
		unhealthy := e.endPatch(ctx, after)
		recorded := make(chan error)
		go func() { recorded <- keeper.end(work, after) }() // while the judge waits for systemd
		worse := verdict.Compare(ctx, after)
		e.logError(<-recorded)
		return errors.Join(unhealthy, worse, e.noteProjectsDown(ctx, after))
	}
}

// logError is for the failure of a step that must not keep a host from being repaired.
func (e *Engine) logError(err error) {
	if err != nil && e.config.Log != nil {
		e.config.Log(err.Error())
	}
}
