package change

import (
	"cmp"
	"context"
	"errors"
	"os"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/internal/drift"
)

// mustKeepSSH reports, before the first action of a run, whether SSH must stay reachable.
func (r *run) mustKeepSSH(ctx context.Context, e *engine.Engine, plan *drift.Report) bool {
	if r.Kind != Apply && !r.isGuardedUndo {
		return false
	}
	before, after := e.Judge().SSHPorts(ctx, plan)
	return len(before) > 0 && len(after) > 0
}

// lostSSH reports whether an apply has stopped halfway, with sshd down or behind a closed port. Nobody could log in to repair that.
func (r *run) lostSSH(ctx context.Context, e *engine.Engine) bool {
	if !r.keepsSSH {
		return false
	}
	open, _ := e.Judge().SSHPorts(ctx, nil)
	return len(open) == 0
}

// ErrLockedOut is the failure of an apply after which provably no administrator can log in.
var ErrLockedOut = errors.New("the change has locked every administrator out of SSH")

// guardsAdministrators reports whether the host itself must keep a way in. Over SSH, a new login
// proves that instead.
func (r *run) guardsAdministrators() bool {
	return r.Kind == Apply && r.UndoOn != Never && r.Confirmer.Via != ViaSSH && !r.Config.Image
}

// endLockout undoes an apply that has failed with ErrLockedOut, apart from its revocations.
func (r *run) endLockout(ctx context.Context, e *engine.Engine, result *apply.Result) error {
	ctx = context.WithoutCancel(ctx) // nobody could log in to finish it
	id := result.Executed.RunID
	r.announceUndo(ErrLockedOut.Error())
	undoing := r.unattended(id)
	undoing.keepsRevoked = true
	undoing.endsLockout = true
	code, why := exit.Split(undoing.restore(ctx))
	r.dropPending()

	r.outcome.Reverted = code == drift.ExitOK
	if r.outcome.Outage != nil {
		r.outcome.Outage.Undone = r.outcome.Reverted
	}

	ending := errors.New("it was undone; correct the catalog, or close the host on purpose with --undo-on never")
	switch {
	case e.Judge().IsLockedOut(ctx):
		ending = errors.New("its undo has not ended that; repair the login through an open session or the console")
	case !r.outcome.Reverted:
		ending = r.withUndoAdvice(errors.New("its undo has failed; keep your session open"), "try again with", id)
	}
	return exit.With(drift.ExitError, errors.Join(result.Err, why, ending))
}

// LoginUser returns the user as whom gyrum ssh has logged in.
func LoginUser() string { return cmp.Or(os.Getenv("SUDO_USER"), "root") }
