package engine

import (
	"cmp"
	"context"
	"errors"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/unitlog"
)

// ApplyOptions are the options of an apply.
type ApplyOptions struct {
	Selection plan.Selection
	// KeepsLastWayIn blocks the removal of keys and sudo rules without which no administrator could
	// log in.
	KeepsLastWayIn bool
	// RunsHealthCommands is set if a person has confirmed the apply.
	RunsHealthCommands bool
	apply.Settings
}

// Apply plans again and executes the plan if it was confirmed. It returns an error only if it executed nothing.
func (e *Engine) Apply(ctx context.Context, o ApplyOptions) (*apply.Result, error) {
	if e.tape != nil {
		return nil, errors.New("a tape can be checked, but not changed")
	}
	ctx = unitlog.WithUndone(ctx, e.Judge().UndoneSince)
	writing := e.machine.Writing()
	var writer *host.Writer
	options := &apply.Options{
		Options:  e.planOptions(ctx, CheckOptions{Selection: o.Selection}),
		Observer: e.observer(ctx),
		NewObserver: func(ctx context.Context) plan.Observer {
			e.reader.Forget()
			return e.observer(ctx)
		},
		BeforeAction: func(ctx context.Context) plan.Observer {
			e.reader.Forget()
			return e.observer(ctx, plugin.BeforeAction())
		},
		StateFS: writing.FS, Locker: e.config.Locker,
		NewExecutor: func(ctx context.Context, on host.EffectFunc) (apply.Executor, error) {
			writer = host.NewWriter(e.reader, writing, on)
			return executor{writer, e.store.RestrictedRequest(e.catalog.restrictions), e.patch, e}, nil
		},
		Settings: o.Settings,
	}
	options.Origin.Catalog = cmp.Or(options.Origin.Catalog, e.catalog.ID())
	options.OmitsHealthCommands = options.OmitsHealthCommands || !o.RunsHealthCommands
	if o.KeepsLastWayIn {
		options.LocksOut = e.Judge().IsLockedOutAfter
	}
	e.addSteps(ctx, options, o.RunsHealthCommands)
	if e.patch != nil {
		return e.applyPatch(ctx, options)
	}
	result, err := apply.Run(host.WithSelection(ctx, options.Selection.Keeper()), options)
	if err == nil && result.After != nil && writer != nil {
		result.After.Passed = append(writer.PassedTests(), result.After.Passed...)
	}
	if err == nil && result.After != nil && e.config.Image {
		result.Err = errors.Join(result.Err, e.validateImage(ctx, options.Selection))
	} else if err == nil && result.After != nil {
		run := status.Run{ID: result.Executed.RunID, At: result.After.FinishedAt, ExitCode: result.ExitCode(), Catalog: result.After.Catalog}
		if len(result.Executed.Interrupted) > 0 { // the apply may not have settled all of them
			if state, err := journal.Load(writing.FS, e.StateDir()); err == nil {
				run.Interrupted = state.Interrupted
			}
		}
		result.Err = errors.Join(result.Err, e.rememberApply(ctx, writing.FS, run, result, o.Selection))
	}
	return result, err
}

// executor changes the host. The apply modules choose the calls, and the writer carries them out.
type executor struct {
	*host.Writer
	request host.Request
	patch   *patch.Planned
	engine  *Engine
}

// Apply implements apply.Executor.
func (e executor) Apply(ctx context.Context, actions []drift.ApplyInput) []drift.ApplyOutput {
	if e.patch != nil {
		return e.patch.Apply(ctx, e.Writer, actions, e.request)
	}
	defer e.engine.Pruner().WatchAddresses(actions)()
	return e.Together(ctx, actions, e.request)
}

// Finish implements apply.Executor.
func (e executor) Finish(ctx context.Context) error {
	return errors.Join(e.ReloadUnits(ctx), e.ValidateInterrupted(ctx), e.ForgetLoaded(ctx))
}
