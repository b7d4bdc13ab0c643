package engine

import (
	"context"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"sync"
)

// applied returns the index of what applies have left on this machine.
func (e *Engine) applied() undo.Applied {
	types := sync.OnceValue(func() []drift.Type { return Types(e.store) })
	return undo.Applied{
		StateDir: e.StateDir(), CacheDir: e.store.Cache(), Types: types, Prunes: e.catalog.Prunes(),
		Machine: e.config.Machine, IsAsLastDeclared: e.isAsLastDeclared, LoginFile: templates{e.store}.loginFile,
		Baseline: &e.baseline,
	}
}

// Lost lists what an undo could not bring back if a plan were executed, each with its reason.
func (e *Engine) Lost(ctx context.Context, plan *drift.Report) []string {
	applied := e.applied()
	applied.Types = e.types
	lost := applied.Lost(plan, func(ids []string) map[string]string { return e.reader.Unkept(ctx, ids) })
	return undo.ExplainRotations(lost, plan.Items)
}

// UndoRisks returns undo.Applied.Risks for the undo of a run, whose catalog the engine has.
func (e *Engine) UndoRisks(ctx context.Context, log *journal.Log) ([]string, error) {
	plan, err := e.Check(ctx, CheckOptions{})
	if err != nil {
		return nil, err
	}
	return e.applied().Risks(log, plan, e.machine.Reading().Packages), nil
}
