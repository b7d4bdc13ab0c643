package change

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/updated"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/canonical"
)

// unattended returns the undo of a run that nobody is asked about.
func (r *run) unattended(id string) *run {
	q := Request{Kind: Undo, Run: id, AutoConfirm: true, Parallel: 1, KeepDays: r.KeepDays, KeepRuns: r.KeepRuns}
	if r.outcome.Outage != nil {
		q.Down = r.outcome.Outage.Services
	} else {
		q.Projects = r.failedProjects()
	}
	return &run{Runner: r.Runner, state: r.state, Request: q}
}

// hasChanged reports whether an apply may have changed the host.
func (r *run) hasChanged(executed *drift.Report) bool {
	if len(executed.Items) == 0 {
		return false
	}
	run, err := r.state.Run(executed.RunID)
	return err != nil || mayHaveChanged(run.Summary)
}

// hasEffects reports whether an apply has begun a change of the host, or its journal cannot rule that out. An action that a validator has
// refused has none.
func (r *run) hasEffects(executed *drift.Report) bool {
	has := func(status drift.Status) bool {
		return slices.ContainsFunc(executed.Items, func(it drift.Item) bool { return it.Result != nil && it.Result.Status == status })
	}
	if !has(drift.Failed) {
		return has(drift.Applied)
	}
	run, err := r.state.Run(executed.RunID)
	return err != nil || !run.ChangedNothing()
}

// withUndoAdvice adds to a message the command that undoes a run, unless a controller recommends the undo of its whole rollout.
func (r *run) withUndoAdvice(message error, lead, id string) error {
	if r.Confirmer.Via == ViaSSH {
		return message
	}
	args := append([]string{id}, updated.Flags(r.failedProjects())...)
	return fmt.Errorf("%w; %s %s", message, lead, advice.Command("undo", args...))
}

// announceUndo explains the output of an automatic undo, which follows. A controller gets all output at once, with its ending.
func (r *run) announceUndo(why string) {
	if r.Confirmer.Via != ViaSSH {
		r.Observer.Note("%s, so the policy requires its undo", why)
	}
}

// undoFailed undoes an apply that has failed or not converged. The exit code stays that of the apply, unless the undo fails too.
func (r *run) undoFailed(ctx context.Context, result *apply.Result) error {
	id := result.Executed.RunID
	r.announceUndo("the apply has failed")
	code, why := exit.Split(r.unattended(id).restore(ctx))
	r.dropPending()
	if code == drift.ExitOK {
		r.outcome.Reverted = true
		if r.outcome.Outage != nil {
			r.outcome.Outage.Undone = true
		}
		return exit.With(result.ExitCode(), errors.Join(result.Err, errors.New("the apply failed and was undone as far as possible")))
	}
	return exit.With(drift.ExitError, errors.Join(result.Err, why, r.withUndoAdvice(errors.New("the apply failed, and so did its undo"), "try again with", id)))
}

// dropPending removes the run that awaits confirmation from the outcome if an undo has ended that wait.
func (r *run) dropPending() {
	pending, err := undo.ReadPending(r.Config.StateDir)
	if err == nil && pending == nil {
		r.outcome.Pending = ""
	}
}

// restore undoes a run that nobody watches. Health checks then expect the ports of the restored services, not those that the run opened.
func (r *run) restore(ctx context.Context) error {
	r.logError(doctor.RememberPorts(ctx, fsys.System("/"), doctor.Machine{StateDir: r.Config.StateDir}))
	undone := r.undo(ctx)
	e, err := engine.Open(r.Config)
	if err == nil {
		defer e.Close()
		err = e.RememberPorts(ctx)
	}
	r.logError(err)
	return undone
}

// PlanUndo returns what an undo of a run would do, as approvers see it. It shows no private content.
func PlanUndo(ctx context.Context, c engine.Config, id string) (out *view.UndoPlan, err error) {
	r := &run{Runner: Runner{Config: c}, Request: Request{Run: id}, state: local.State(c.StateDir)}
	err = r.withUndo(func(run *local.Run, result *undo.Result, c engine.Config) error {
		if len(run.Log.Damage) > 0 {
			return fmt.Errorf("the record of run %s is damaged; run %s on the host", id, advice.Command("undo", id))
		}
		if out = (&view.UndoPlan{Lost: result.Impossible, Later: result.Later}); result.Resources == 0 {
			return nil
		}
		return addChanges(ctx, c, id, out)
	})
	return out, err
}

func addChanges(ctx context.Context, c engine.Config, run string, out *view.UndoPlan) error {
	e, err := engine.Open(c)
	if err != nil {
		return err
	}
	defer e.Close()
	report, err := e.Check(ctx, engine.CheckOptions{})
	if err != nil {
		return err
	}
	types := engine.Types(e.Plugins())
	digests, _, err := plan.ChangeDigests(types, report.Items)
	for _, it := range report.Items {
		switch digest := digests[it.Resource.ID]; {
		case it.Severity == drift.SeverityWarn:
		case digest == "":
			out.Lost = append(out.Lost, it.Resource.ID+": "+cmp.Or(it.Blocked, it.Reason.Text))
		case slices.ContainsFunc(types, func(t drift.Type) bool {
			return t.Name == it.Resource.Type && t.Owns != nil && t.Owns.Kind == drift.Unit
		}):
			out.Changes = append(out.Changes, unitTarget(it))
		default:
			out.Changes = append(out.Changes, view.Change{Digest: digest, Resource: it.Resource, Verb: it.Action.Verb, Severity: it.Severity,
				Reason: it.Reason, Changes: it.Changes, Diff: filediff.ForUndo(ctx, e, it, run)})
		}
	}
	return err
}

// unitTarget describes the undo of a unit by its target state alone. A unit in a crash loop has another state each time it is observed.
func unitTarget(it drift.Item) view.Change {
	var declared map[string]any
	_ = json.Unmarshal(it.Declared, &declared) // the catalog has validated it
	c := view.Change{Digest: canonical.Digest(it.Declared), Resource: it.Resource, Verb: drift.Start, Severity: it.Severity}
	var target []string
	for _, field := range []string{"state", "enabled", "masked"} {
		if value, has := declared[field]; has {
			target = append(target, fmt.Sprintf("%s: %v", field, value))
		}
	}
	c.Changes = []drift.Change{{What: "as before (" + strings.Join(target, ", ") + ")"}}
	switch declared["state"] {
	case "stopped":
		c.Verb = drift.Stop
	case "started":
		c.Changes = append(c.Changes, drift.Change{What: "restart or reload if necessary"})
	}
	return c
}
