// Package change applies, undoes, cleans up and patches this machine. The command line, the host's side of gyrum ssh and the agent's
// units all call Runner.Do. The package knows no flags and prints nothing.
package change

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// Kind is what a request asks for. Its value is the name of the command.
type Kind string

// The kinds of requests.
const (
	Apply   Kind = "apply"
	Undo    Kind = "undo"
	Cleanup Kind = "cleanup"
	Patch   Kind = "patch"
	Confirm Kind = "confirm"
	Pause   Kind = "pause"
	// Recover treats an outage that a soak has found like one at the end of its run. No command has this name.
	Recover Kind = "recover"
)

// Request describes one change. gyrum ssh sends it as JSON.
type Request struct {
	Kind      Kind
	Selection Selection
	// ConfirmPlan is the hash of the only plan that may be executed. Without it and AutoConfirm, Runner.Ask decides.
	ConfirmPlan                   string
	AutoConfirm, Rehearse, Rename bool
	// HashConfirmed is how the user of a controller has confirmed that plan; see apply.Settings.
	HashConfirmed string
	// UndoOn is the policy for automatic undos. UndoOnFailure is its last level alone, without the protection of the login.
	UndoOn        UndoOn
	UndoOnFailure bool
	// ConfirmWithin is the time until an unconfirmed apply is undone, or 0.
	ConfirmWithin time.Duration
	// GuardLogin is like ConfirmWithin, but only for a change that turns out to affect what the login of gyrum ssh depends on.
	GuardLogin time.Duration
	// Connection is the SSH_CONNECTION of that login. The host sets it.
	Connection string
	// PackageWait limits the wait for another program that uses apt. 0 is the engine's default.
	PackageWait                  time.Duration
	Parallel, KeepDays, KeepRuns int

	// Origin is for the journal. An undo adds the run that it reverts.
	Origin journal.Origin
	// Claim, unless empty, is the result of the function Claim for whoever asks for the change.
	Claim string

	// Patch is only for a patch, and DryRun for a patch or a cleanup.
	Patch  patch.Options
	DryRun bool
	// Adopted has the ids of the adopted resources that a cleanup treats as if gyrum had created
	// them.
	Adopted []string
	// Run is the run to undo, or the one to confirm. Reject makes Confirm undo it.
	Run    string
	Reject bool
	// WasLast is set once Run has replaced the word last. Overrules is the --allow-rollback of an
	// undo, which then has neither objections nor tests.
	WasLast, Overrules bool
	// Projects, unless empty, restricts the undo of a patch of images to some Compose projects.
	Projects []string
	// Harm has the findings of the soak of that run, for Recover. Down has further services that an undo must start.
	Harm []verdict.Finding
	Down []string
	// PauseFor and Reason describe a pause. EndPause ends the current one instead.
	PauseFor time.Duration
	Reason   string
	EndPause bool
}

// Day is the unit of Request.KeepDays.
const Day = 24 * time.Hour

// New returns a request with the default settings.
func New(kind Kind) Request {
	r := Request{Kind: kind, Parallel: 1, KeepDays: int(journal.DefaultRetention.MaxAge / Day), KeepRuns: journal.DefaultRetention.AtLeast}
	if kind == Patch {
		r.PackageWait = 5 * time.Minute
	}
	return r
}

// Outcome is what a change has done.
type Outcome struct {
	// Engine is open only during the calls of Observer and Runner.Ask.
	Engine *engine.Engine
	// Plan is the last plan that was offered but not executed, or nil.
	Plan *drift.Report
	// Result is nil unless a plan was executed.
	Result *apply.Result
	// Changed is set unless the host is known to be untouched. Reverted is set if the change has failed and was undone at once.
	Changed, Reverted bool
	// Undoes is the run that an undo reverts, and Pending the ID of a run that now awaits confirmation.
	Undoes  *journal.Summary
	Pending string
	// Projects, unless empty, has the only Compose projects that this undo reverts.
	Projects []string
	// Kept has the manual edits that an apply leaves out.
	Kept KeptEdits
	// Login is set if a request of gyrum ssh has changed the host.
	Login *LoginReport
	// Undone is set if the run to confirm or reject had been undone already.
	Undone bool
	// Unmatched has those of Request.Adopted that are no dropped adopted resource, each with the
	// reason.
	Unmatched map[string]string
	// Lost lists what an undo cannot restore.
	Lost []string
	// LeftDown is a sentence about the services that an undo leaves down, and Unrestored one about
	// the files that it cannot restore. Only the undo that a person asks for has them.
	LeftDown, Unrestored string
	// EditedSince lists the files and packages that have changed since the run that an undo reverts.
	EditedSince []string
	// Objections says what else an undo would do, as in "discard later work". IsRefused is set if
	// that, or the test of a service, has stopped it. Request.Overrules allows both.
	Objections []string
	IsRefused  bool
	// UndoesFailure is set if any failure of the plan is undone.
	UndoesFailure bool
	// Outage is set if the change has brought services down, and the request asks for their undo.
	Outage *Outage
}

// Observer follows a change. After a failure, it also follows the automatic undo.
type Observer interface {
	// Working names the current step.
	Working(step string)
	// Watching explains a long wait that begins. The user must see it at once.
	Watching(notice string)
	Note(format string, args ...any)
	// List gets a list, which may be empty, that the user should know before or beside the plan.
	List(title string, lines []string)
	Findings([]catalog.Finding)
	Rehearsed(*rehearse.Result)
	// Planned is called for a plan that is not executed, unless Runner.Ask has seen it.
	Planned(*Outcome)
	// Executed is called with the result of each action, and Finished after the final check.
	Executed(*Outcome, drift.Item)
	Finished(*Outcome)
}

// Runner changes this machine.
type Runner struct {
	Config    engine.Config
	Confirmer journal.Confirmer
	Upgraded  func() *drift.ProgramUpgrade
	Observer  Observer
	// AlwaysPlan calls Observer.Planned also for a change that is blocked, fails its rehearsal or has nothing to do.
	AlwaysPlan bool
	// Ask, unless nil, lets a person confirm Outcome.Plan.
	Ask func(*Outcome) (bool, error)
	// Timer and Login, unless nil, replace those of this machine. Tests set them together with Config.Machine.
	Timer Timer
	Login LoginObserver
	// typesFrom is the catalog with the custom types for an undo. A hub may replace the link in
	// Config.Catalog during an apply, and nobody has approved the types of that release.
	typesFrom string
}

// Do executes a request. The outcome is never nil. exit.Split returns the exit code of the error.
func (r Runner) Do(ctx context.Context, q Request) (*Outcome, error) {
	defer journal.Remember()()
	r.typesFrom, _ = filepath.EvalSymlinks(r.Config.Catalog) // an undo needs no catalog
	run := &run{Runner: r, Request: q, state: local.State(r.Config.StateDir)}
	run.Config.KeepDropped = r.Config.KeepDropped || q.Kind == Cleanup || q.Kind == Patch
	run.Confirmer.ClaimedUser = storedClaim(q.Claim)
	run.adoptPolicy(ctx)
	switch {
	case q.Kind == Undo && q.AutoConfirm && r.Confirmer.Approval != "":
		return &run.outcome, run.restore(ctx)
	case q.Kind == Undo:
		run.attended = true
		defer run.rememberPorts(ctx)
		return &run.outcome, run.endUndo(run.undo(ctx))
	case q.Kind == Cleanup:
		defer run.rememberPorts(ctx)
		return &run.outcome, run.cleanup(ctx)
	case q.Kind == Confirm:
		return &run.outcome, run.confirm(ctx)
	case q.Kind == Recover:
		return &run.outcome, run.endLateOutage(ctx)
	case q.Kind == Pause:
		return &run.outcome, run.pause()
	}
	return &run.outcome, run.endImages(run.apply(ctx, r.Config))
}

// run is a request in progress.
type run struct {
	Runner
	Request
	state   local.State
	outcome Outcome
	// attended is set for an undo that a user asked for. ifIdle, unless nil, is the error for a plan without actions.
	attended bool
	ifIdle   error
	// mayStayDown has the services that had failed before the run that somebody asks to undo, and
	// the Compose projects of that run.
	mayStayDown []string
	// undoneLog is the run that an undo reverts, and reversal describes the catalog for that.
	undoneLog *journal.Log
	reversal  *undo.Result
	// isAskedFor is set for an undo that may be refused.
	isAskedFor bool
	// isGuardedUndo is set for an undo that is protected against lock-outs like an apply.
	isGuardedUndo bool
	// isPartialUndo is set if the undo leaves some changes of its run.
	isPartialUndo bool
	// keepsRevoked is set for the undo of an outage, which leaves revoked keys and sudo rules
	// removed.
	keepsRevoked bool
	// endsLockout is set with it for the undo of ErrLockedOut, which restores no key at all.
	endsLockout bool
	// keepsSSH is set if the plan changes sshd or a firewall, and is meant to leave SSH reachable.
	keepsSSH bool
}

// Open opens an engine and reports the findings about its catalog. It returns as soon as the context ends.
func Open(ctx context.Context, open func() (*engine.Engine, error), report func([]catalog.Finding)) (*engine.Engine, error) {
	e, err := exit.UntilStopped(ctx, open)
	if wrong, is := errors.AsType[*engine.CatalogError](err); is {
		report(wrong.Findings)
	} else if err == nil {
		report(e.Warnings())
	}
	return e, err
}

func (r *run) open(ctx context.Context, c engine.Config) (*engine.Engine, error) {
	r.Observer.Working("reading the catalog")
	return Open(ctx, func() (*engine.Engine, error) { return engine.Open(c) }, r.Observer.Findings)
}
