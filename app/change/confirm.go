package change

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// confirm keeps or undoes the change that awaits confirmation. A confirmation and the timer can arrive together. The first one decides,
// and the other one reports that decision.
func (r *run) confirm(ctx context.Context) error {
	stateDir := r.Config.StateDir
	pending, err := undo.ReadPending(stateDir)
	if err != nil {
		return local.Hint(err)
	}
	if pending == nil && r.Run == "" {
		return r.confirmWithoutTimer()
	}
	unlock, err := lockDecision(ctx, stateDir)
	if err != nil {
		return local.Hint(err)
	}
	defer unlock()
	pending, err = undo.ReadPending(stateDir)
	if err != nil {
		return local.Hint(err)
	}
	if pending == nil && r.Run == "" {
		return r.confirmWithoutTimer()
	}

	id := r.Run
	if id == "" {
		id = pending.Run
	}
	hasTimer := pending != nil && pending.Run == id
	if err := r.state.Applying(); err != nil && hasTimer {
		return exit.With(drift.ExitLocked, fmt.Errorf("the apply is still running; wait for it to finish: %w", err))
	}
	if r.Reject && hasTimer { // it also finishes an undo that a reboot has interrupted
		return r.reject(ctx, id)
	}
	r.outcome.Undone, err = r.wasUndone(id)
	if err != nil {
		return err
	}
	switch {
	case r.outcome.Undone && r.Reject:
		r.Observer.Note("the host had undone apply %s already", id)
		return nil
	case r.outcome.Undone:
		return fmt.Errorf("the confirmation came too late: the host has undone apply %s; apply it again, and allow more time with --confirm-within", id)
	case r.Reject:
		return r.reject(ctx, id)
	case hasTimer && pending.Login != "" && pending.Login == undo.Login():
		return exit.With(drift.ExitRefused, errors.New("this is the login that ran the apply; log in once more and confirm there, to be sure "+
			"that you still can"))
	}
	if err := r.keep(ctx, id); err != nil {
		return err
	}
	r.Observer.Note("the changes of apply %s stay", id)
	return nil
}

// keep ends the wait for the confirmation of a run. After an outage, the copies for its undo stay, since a login proves nothing about it.
func (r *run) keep(ctx context.Context, id string) error {
	u, err := readUnconfirmed(r.Config.StateDir)
	endsUndo := u.Run == id && u.Undoes != "" && r.hasSucceeded(id)
	if endsUndo { // no further attempt needs the copies
		return errors.Join(r.stopTimer(ctx, id), forgetUnconfirmed(r.Config.StateDir, ""))
	}
	if err != nil || u.Run != id || !u.Outage {
		return r.undone(ctx, id)
	}
	return errors.Join(r.stopTimer(ctx, id), unconfirmedRun{Run: id, Outage: true}.write(r.Config.StateDir))
}

func (r *run) hasSucceeded(id string) bool {
	run, err := r.state.Run(id)
	return err == nil && run.Summary.ExitCode != nil && *run.Summary.ExitCode == drift.ExitOK
}

// reject undoes a run and stops its timer. It makes one attempt, whose report says what is left.
func (r *run) reject(ctx context.Context, id string) error {
	u, _ := readUnconfirmed(r.Config.StateDir) // the undo itself needs no record
	began := time.Now()
	undoing := r.unattended(id)
	err := undoing.undo(ctx)
	r.outcome.Lost = undoing.outcome.Lost
	if isLockout := u.Run == id && (u.GuardLogin > 0 || r.Run != ""); isLockout {
		err = errors.Join(err, r.reopen(ctx, u, began), r.restoreFirewall(ctx, u))
	}
	if ctx.Err() != nil {
		return err // after a shutdown, the timer starts it again
	}
	return errors.Join(err, r.stopTimer(ctx, id))
}

// wasUndone reports whether an undo has changed the host after a run, and nothing else has since.
func (r *run) wasUndone(id string) (bool, error) {
	u, _ := readUnconfirmed(r.Config.StateDir) // without a record, the journal decides
	if u.Run == id && u.Revokes {
		return false, nil
	}

	newest, err := r.state.Newest(func(s journal.Summary) bool { return s.RunID == id || mayHaveChanged(s) })
	if err != nil || newest == nil {
		return false, err
	}
	return newest.Summary.RunID != id && isUndo(newest.Summary), nil
}

// isUndo reports whether a run has taken back a whole run, which may have been an undo too.
func isUndo(s journal.Summary) bool { return undo.KindOf(s) == string(Undo) && !undo.IsReturn(s) }

// undone ends the wait for the confirmation of a run, if there is one, and deletes the secrets that were kept for its undo.
func (r *run) undone(ctx context.Context, run string) error {
	return errors.Join(r.stopTimer(ctx, run), forgetUnconfirmed(r.Config.StateDir, run))
}

func (r *run) stopTimer(ctx context.Context, run string) error {
	pending, err := undo.ReadPending(r.Config.StateDir)
	if err != nil || pending == nil || pending.Run != run {
		return err
	}
	return r.timer().Disarm(ctx)
}

// confirmWithoutTimer confirms a change that stays anyway, if its controller went away before the confirmation.
func (r *run) confirmWithoutTimer() error {
	if err := r.nothingToConfirm(); err != nil || r.Reject || r.state.Applying() != nil {
		return err
	}
	return forgetUnconfirmed(r.Config.StateDir, "")
}

// nothingToConfirm returns an error if the changes have been undone, for example because the confirmation comes too late.
func (r *run) nothingToConfirm() error {
	runs, err := journal.List(local.FS(), r.Config.StateDir)
	if err != nil {
		return local.Hint(err)
	}
	for _, s := range slices.Backward(runs) {
		if s.Kind == "check" {
			continue
		}
		if isUndo(s) {
			at := s.StartedAt.Local().Format(time.TimeOnly)
			return fmt.Errorf("the last changes were undone at %s; apply them again, and confirm in time", at)
		}
		break
	}
	r.Observer.Note("no apply is awaiting confirmation")
	return nil
}
