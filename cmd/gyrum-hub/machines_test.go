package main

import (
	"context"
	"path/filepath"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/fsys"
)

// useMachine puts a host on a machine whose journal is on the disk, so that it applies, judges and
// undoes as a real host does. It is for testFleet.configure.
func (h *testHost) useMachine(c *member.Config) {
	h.machine = changetest.NewMachine(h.f.t, h.f.store, h.name)
	h.Host = h.machine.Host
	c.StateDir, c.System = h.machine.StateDir, fsys.System("/")

	c.Snapshot = func(ctx context.Context) verdict.Snapshot {
		e, err := h.engine()
		if err != nil {
			return systemdIsSilent()
		}
		defer e.Close()
		return e.Judge().Snapshot(ctx)
	}
	c.Apply = func(ctx context.Context, planHash string, s plan.Selection, id string, by []string) error {
		q := change.New(change.Apply)
		q.ConfirmPlan, q.Selection.Only, q.Selection.Skip = planHash, s.Only, s.Skip
		return h.startUnit(ctx, q, id, by)
	}
	c.PlanUndo = func(ctx context.Context, run string) (*view.UndoPlan, error) {
		return change.PlanUndo(ctx, h.runner().Config, run)
	}
	c.Undo = func(ctx context.Context, run, id string, by []string) error {
		q := change.New(change.Undo)
		q.Run, q.AutoConfirm = run, true
		return h.startUnit(ctx, q, id, by)
	}
}

func (h *testHost) runner() change.Runner {
	return h.machine.Runner(filepath.Join(h.dir, "catalog"), "")
}

// startUnit does what the units do that the agent starts for an approval.
func (h *testHost) startUnit(ctx context.Context, q change.Request, id string, by []string) error {
	h.units.Go(func() {
		h.mu.Lock()
		r := h.runner()
		r.Confirmer.Approval, r.Confirmer.People = id, strings.Join(by, " ")
		if _, err := r.Do(ctx, q); err != nil {
			h.f.t.Log(h.name, err) // the agent reads it in the journal
		}
		h.mu.Unlock()
		h.check(ctx)
	})
	return nil
}
