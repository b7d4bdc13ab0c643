package change

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/util/advice"
)

// This file has what speaks against an undo that a person asks for.

// The values of Outcome.Objections.
const (
	discardsWork     = "discard later work"
	returnsToFailure = "return to a known failure"
	discardsEdit     = "discard a manual edit"
	downgradesData   = "downgrade a working service with data"
	breaksLogin      = "restore a password that its account no longer has"
)

// Despite returns the part of the question about an undo that names its objections, or "".
func Despite(objections []string) string {
	if len(objections) == 0 {
		return ""
	}
	return ", and " + strings.Join(objections, " and ")
}

func (r *run) journal() ledger.Journal { return ledger.Journal(r.Config.StateDir) }

// object reports the objections against the undo whose catalog the engine has. It returns an error
// unless somebody overrules them, or will be asked about them.
func (r *run) object(ctx context.Context, e *engine.Engine) error {
	if !r.isAskedFor || r.DryRun {
		return nil
	}

	actions := sync.OnceValue(func() []drift.Item { return actionsOf(ctx, e) })
	var objections []string
	if r.noteRelapse(actions) && r.WasLast { // whoever names a run has asked for the state before it
		objections = append(objections, returnsToFailure)
	}
	if r.noteLaterWork(actions) {
		objections = append(objections, discardsWork)
	}
	if r.isOfPerson() {
		objections = append(objections, r.objectToHarm(ctx, e, actions)...)
	}
	r.outcome.Objections = objections

	controllerDecides := r.Confirmer.Via == ViaSSH
	if len(objections) == 0 || r.Overrules || r.asks() || controllerDecides {
		return nil
	}
	r.outcome.IsRefused = true
	return Refusal("this undo would " + strings.Join(objections, " and "))
}

// objectToHarm returns the objections about what no run has recorded: manual edits, the data of
// services, and the passwords of accounts. It tells the user.
func (r *run) objectToHarm(ctx context.Context, e *engine.Engine, actions func() []drift.Item) (objections []string) {
	if len(r.reversal.Edited) > 0 {
		r.Observer.List("The undo discards manual edits of:", r.reversal.Edited)
		r.Observer.Note("to keep them, take them into the catalog with %s, declare the earlier state there, and apply",
			advice.Command("adopt", "--drift"))
		objections = append(objections, discardsEdit)
	}

	var downgrades []string
	if !r.reapplies() {
		downgrades = e.Judge().Downgrades(ctx, r.undoneLog.After, actions)
	}
	if len(downgrades) > 0 {
		r.Observer.List("These work, and their earlier images may not read their data any more:", downgrades)
		objections = append(objections, downgradesData)
	}

	for _, w := range r.reversal.Mismatched {
		r.Observer.Note("%s keeps its new password: %s", w.Account, w.Text)
	}
	if len(r.reversal.Mismatched) > 0 {
		objections = append(objections, breaksLogin)
	}
	return objections
}

// reapplies reports whether the undo returns to the later state, because it takes back an undo.
func (r *run) reapplies() bool {
	isForward := false
	for log := r.undoneLog; log != nil && log.Start != nil && log.Start.Origin.Undoes != ""; {
		isForward = !isForward
		earlier, err := r.state.Run(log.Start.Origin.Undoes)
		if err != nil || earlier.Summary.RunID >= log.RunID {
			break
		}
		log = earlier.Log
	}
	return isForward
}

// actionsOf returns what the undo whose catalog the engine has would execute.
func actionsOf(ctx context.Context, e *engine.Engine) (actions []drift.Item) {
	plan, err := e.Check(ctx, engine.CheckOptions{})
	if err != nil { // the undo itself then fails in the same way
		return nil
	}

	for _, it := range plan.Items {
		if text.WouldExecute(it) {
			actions = append(actions, it)
		}
	}
	return actions
}

// noteRelapse reports whether the undo returns to a known failure, and tells the user.
func (r *run) noteRelapse(actions func() []drift.Item) bool {
	relapse := r.journal().RelapseOf(r.Origin.Undoes)
	mayKeepRepair := relapse != nil && r.isPartialUndo
	if mayKeepRepair {
		relapse = r.journal().RelapseBy(r.Origin.Undoes, actions())
	}
	if relapse == nil {
		return false
	}

	r.Observer.Note("the undo restores the %s with which %s has failed", relapse.Resource, relapse.Service)
	if relapse.First != nil {
		r.Observer.Note("to go back before that failure, run %s", advice.Command("undo", relapse.First.ID))
	}
	return true
}

// noteLaterWork reports whether the undo discards later work, and tells the user.
func (r *run) noteLaterWork(actions func() []drift.Item) bool {
	work, left, err := r.journal().LaterWork(r.Origin.Undoes, actions)
	r.logError(err)
	r.Observer.List("These changes of later failed runs stay until you revert them in the catalog:", left)
	if len(work) == 0 {
		return false
	}

	r.Observer.List("The undo discards this later work:", work)
	r.Observer.Note("to keep it, revert only your commit in the catalog, and apply that")
	return true
}

// testsUndo reports whether the request is an undo whose files are tested by their services.
func (r *run) testsUndo() bool { return r.isAskedFor && !r.Overrules }

// hasRefusal reports whether the test of a service has refused a file of a run.
func hasRefusal(result *apply.Result) bool {
	_, wasTakenBack := errors.AsType[outcome.LateRefusal](result.Err)
	return wasTakenBack || slices.ContainsFunc(result.Executed.Items, func(it drift.Item) bool {
		return it.Result != nil && outcome.IsRefused(it.Result.Error)
	})
}
