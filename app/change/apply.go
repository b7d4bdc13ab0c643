package change

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/advice"
)

// LostTitle is the title of what Request.ConfirmWithin cannot protect.
const LostTitle = "An automatic undo cannot restore:"

// apply executes the plan of a catalog. An undo and a cleanup bring one of their own.
func (r *run) apply(ctx context.Context, c engine.Config) (failed error) {
	c.PackageWait = r.PackageWait
	c.Unconfirmed = r.keepsReplaced()
	e, err := r.open(ctx, c)
	if err != nil {
		return err
	}
	defer e.Close()
	r.outcome.Engine = e
	if c.Image { // a policy-rc.d that the host declares is left to its resource
		end, err := BeginChroot(!slices.ContainsFunc(e.Target().Resources, func(r drift.Resource) bool { return r.Text("path") == PolicyProgram }))
		if err != nil {
			return err
		}
		defer func() { failed = cmp.Or(end(), failed) }()
	}
	if r.Kind == Patch {
		if err := r.planPatch(ctx, e); err != nil {
			return err
		}
	}
	if err := r.planImagesOfUndo(ctx, e); err != nil {
		return err
	}
	if r.Selection.KeepEdits {
		err = r.outcome.Kept.FindHere(ctx, e, &r.Selection)
		if err != nil {
			return err
		}
	}
	if err := r.object(ctx, e); err != nil {
		r.AlwaysPlan = true
		return r.notBegun(ctx, e, err)
	}
	if r.Rehearse {
		if err := r.refuse(); err != nil && !r.DryRun { // the copy would refuse too
			return r.notBegun(ctx, e, err)
		}
		if err := Rehearse(ctx, e, c, r.Selection, r.Observer); err != nil {
			return r.notBegun(ctx, e, err)
		}
	}
	if r.DryRun {
		if r.outcome.Plan, err = e.Check(ctx, engine.CheckOptions{}); err != nil {
			return err
		}
		r.Observer.Planned(&r.outcome)
		return exit.For(r.outcome.Plan)
	}
	if r.isPlanRequest() {
		return r.onlyPlan(ctx, e)
	}
	if err := r.execute(ctx, e); err != nil {
		return err
	}
	defer r.releaseReplaced()
	return r.finish(ctx, e)
}

// isPlanRequest reports whether a controller asks for the plan that its user is to confirm.
func (r *run) isPlanRequest() bool {
	return r.Confirmer.Via == ViaSSH && r.ConfirmPlan == "" && !r.AutoConfirm
}

// onlyPlan answers such a request. The engine would execute and record a plan that has no action.
func (r *run) onlyPlan(ctx context.Context, e *engine.Engine) error {
	err := r.refuse()
	if err != nil {
		return r.notBegun(ctx, e, err)
	}
	err = r.state.Applying()
	if err != nil {
		return exit.With(drift.ExitLocked, err)
	}

	plan, err := e.Check(ctx, engine.CheckOptions{Selection: r.Selection.Plan(), Simulate: true})
	if err != nil {
		return RunError(err, e.Target())
	}

	acts := slices.ContainsFunc(plan.Items, text.WouldExecute)
	if !acts && plan.ExitCode() == drift.ExitOK { // no job follows that could report what stays wrong
		r.noteLeftDown(ctx, e)
		if r.outcome.Remains() != "" {
			r.Observer.Note("%s", r.outcome.Remains())
		} else if r.ifIdle != nil {
			return r.ifIdle
		}
	}

	r.outcome.Plan = plan
	r.Observer.Planned(&r.outcome)
	if acts {
		return Refusal("the plan is not confirmed")
	}
	return exit.For(plan)
}

// execute has the plan confirmed and executes it. Without an error, the outcome has a result.
func (r *run) execute(ctx context.Context, e *engine.Engine) error {
	if err := r.refuse(); err != nil {
		return r.notBegun(ctx, e, err)
	}
	o := engine.ApplyOptions{Selection: r.Selection.Plan(), Settings: apply.Settings{ConfirmPlan: r.ConfirmPlan, AutoConfirm: r.AutoConfirm,
		Parallel: r.Parallel, Rename: r.Rename || e.Target().Host == r.state.JoinedAs(), Confirmer: r.Confirmer, Upgraded: r.Upgraded}}
	o.Origin = r.Origin
	o.HashConfirmed = r.HashConfirmed
	o.KeepsLastWayIn = r.guardsAdministrators()
	o.RunsHealthCommands = r.runsHealthCommands()
	if r.KeepDays > 0 {
		o.Keep = journal.Retention{MaxAge: time.Duration(r.KeepDays) * Day, AtLeast: r.KeepRuns}
	}
	var refused error // because somebody began a pause before the answer
	if r.asks() {
		o.Confirm = func(plan *drift.Report) (bool, error) {
			r.outcome.Plan = plan
			yes, err := r.Ask(&r.outcome)
			if yes {
				refused = r.refuse()
			}
			return yes && refused == nil, err
		}
	}
	g := &guard{run: r, engine: e}
	mayLockOut := false
	o.Begun = func(run string, plan *drift.Report) error {
		mayLockOut = r.guardsAdministrators() && e.Judge().MayLockOut(ctx, plan)
		r.keepsSSH = r.mustKeepSSH(ctx, e, plan)
		if r.ConfirmWithin > 0 && o.Confirm == nil { // otherwise, the list came before the question
			r.Observer.List(LostTitle, e.Lost(ctx, plan))
		}
		return g.begin(ctx, run, plan)
	}
	o.Ended = func() error {
		r.logError(e.RememberPorts(ctx)) // the agent examines the host as soon as the lock is free
		ctx := context.WithoutCancel(ctx)
		err := g.end(ctx)
		if mayLockOut && e.Judge().IsLockedOut(ctx) {
			return errors.Join(err, ErrLockedOut)
		}
		return err
	}
	var observing sync.Mutex // later actions go on during a watch
	ctx = verdict.AnnouncingWatches(ctx, func(notice string) {
		observing.Lock()
		defer observing.Unlock()
		r.Observer.Watching(notice)
	})
	o.Progress = func(it drift.Item) {
		observing.Lock()
		defer observing.Unlock()

		if it.Result == nil {
			r.Observer.Working(fmt.Sprintf("%s %s", it.Action.Verb, it.Resource.ID))
		} else {
			r.Observer.Executed(&r.outcome, it)
		}
	}
	r.Observer.Working("checking " + e.Target().Host)
	if r.UndoesOutage() {
		ctx = host.JudgingOutages(ctx)
	}
	if r.UndoesOutage() && r.UndoOn == OnUnhealthy { // failure undoes that anyway
		ctx = verdict.JudgingAnswers(ctx)
	}
	result, err := e.Apply(ctx, o)
	switch {
	case refused != nil:
		return refused
	case err != nil:
		return RunError(err, e.Target())
	case result.Refused:
		if r.outcome.Plan = result.Plan; o.Confirm == nil {
			r.Observer.Planned(&r.outcome)
		}
		return Refusal(result.Why)
	}
	if result.After != nil {
		r.noteOutage(ctx, e, result)
		r.failIfWorse(result)
	}
	g.conclude(result.Executed)
	r.outcome.Plan, r.outcome.Result = nil, result
	r.outcome.Changed = r.hasEffects(result.Executed)
	r.outcome.IsRefused = r.testsUndo() && hasRefusal(result)
	return nil
}

// failIfWorse fails an apply for what the engine only reports, or reports as drift: an outage that is to be undone, a failed
// successor, and over SSH anything that has broken. Later waves then stop, whether or not the catalog is strict.
func (r *run) failIfWorse(result *apply.Result) {
	code, broken := result.ExitCode(), result.After.Broken()
	switch {
	case code != drift.ExitError && r.outcome.Outage != nil:
		result.Err = r.outcome.Outage
		result.After.Verdict.Fails = len(broken) > 0
	case code == drift.ExitDrift && failedSuccessor(result) != "":
		result.Err = errors.New(failedSuccessor(result) + " has not stayed up")
	case code == drift.ExitOK && r.Confirmer.Via == ViaSSH && len(broken) > 0:
		result.Err = errors.New(broken[0].Text)
		result.After.Verdict.Fails = true
	}
}

// notBegun returns why a change did not begin. With Runner.AlwaysPlan, it first reports the plan.
func (r *run) notBegun(ctx context.Context, e *engine.Engine, why error) error {
	if !r.AlwaysPlan {
		return why
	}
	plan, err := e.Check(ctx, engine.CheckOptions{Selection: r.Selection.Plan()})
	if r.logError(err); err == nil {
		r.outcome.Plan = plan
		r.Observer.Planned(&r.outcome)
	}
	return why
}

// idle is apply for the empty catalog of an undo or a cleanup. It records no run.
func (r *run) idle(ctx context.Context, c engine.Config) error {
	if !r.AlwaysPlan {
		return nil
	}
	r.DryRun, r.Rehearse = true, false
	return r.apply(ctx, c)
}

// finish reports the result, and undoes the apply if the policy asks for that.
func (r *run) finish(ctx context.Context, e *engine.Engine) error {
	result := r.outcome.Result
	isIdle := len(result.Executed.Items) == 0 && result.ExitCode() == drift.ExitOK
	r.noteLeftDown(ctx, e)
	if isIdle && r.ifIdle != nil && r.outcome.Remains() == "" {
		return r.ifIdle
	}
	if (r.Kind == Apply || r.Kind == Cleanup) && !r.Config.Image && patch.Unfinished(e.StateDir()) {
		r.Observer.Note("the last patch did not finish, so services may still use replaced libraries; run %s", advice.Command("patch"))
	}
	r.Observer.Finished(&r.outcome)
	defer r.putBack(ctx, e, result) // after any undo of the whole run
	var failure error
	if code := result.ExitCode(); code != drift.ExitOK {
		failure = exit.With(code, result.Err)
	}
	switch {
	case errors.Is(result.Err, ErrLockedOut):
		return r.endLockout(ctx, e, result)
	case result.Interrupted:
		return exit.With(result.ExitCode(), errors.New("interrupted: the current action was finished and the rest was skipped; run the same command again to continue"))
	case failure != nil && r.UndoOn != Never && r.lostSSH(ctx, e):
		r.Observer.Note("the failure has locked out SSH")
		return r.undoFailed(ctx, result)
	case failure != nil && r.UndoOnFailure && r.hasChanged(result.Executed):
		return r.undoFailed(ctx, result)
	case r.outcome.Outage != nil:
		return r.endOutage(ctx, result.Executed.RunID, failure)
	}
	return failure
}

// logError is for errors that only doctor would notice.
func (r *run) logError(err error) {
	if err != nil && r.Config.Log != nil {
		r.Config.Log(err.Error())
	}
}

// Refusal returns the error for a change that did not begin.
func Refusal(why string) error {
	return exit.With(drift.ExitRefused, errors.New("nothing was changed: "+why))
}

func (r *run) refuse() error {
	if r.isFinal() && r.ConfirmWithin == 0 {
		return nil
	}
	obstacle := r.Blocked
	if r.Kind == Undo { // a pause does not block it, but the host has only one timer
		obstacle = r.awaited
	}

	why, err := obstacle()
	if why != "" {
		return Refusal(why)
	}
	return err
}

// Blocked returns why only an undo may begin, or "": the host is paused, or an earlier apply awaits confirmation. The undo of that apply
// would also undo a later one.
func (r Runner) Blocked() (string, error) {
	if why, err := local.State(r.Config.StateDir).PausedBeyond(time.Now()); why != "" || err != nil {
		return why, err
	}
	return r.awaited()
}

// awaited returns a sentence about the run that the timer is going to undo, or "".
func (r Runner) awaited() (string, error) {
	pending, err := undo.ReadPending(r.Config.StateDir)
	if err != nil || pending == nil {
		return "", err
	}
	return fmt.Sprintf("an apply is awaiting confirmation until %s; run %s, or %s", pending.Deadline.Local().Format(time.TimeOnly+" MST"),
		advice.Command("confirm"), advice.Command("undo", pending.Run)), nil
}

// ViaSSH is journal.Confirmer.Via for a request of gyrum ssh.
const ViaSSH = "ssh"
