package engine

import (
	"context"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/undo"
)

// administrators returns the judge of this machine's logins. It reports false if sshd's options are
// unknown.
func (e *Engine) administrators() (undo.Administrators, bool) {
	options, err := e.reader.SSHDOptions()
	return undo.Administrators{Machine: e.config.Machine, SSHDOptions: options}, err == nil
}

// AdministratorCanLogIn reports whether one is known to be able to log in by SSH before the actions
// of a plan.
func (e *Engine) AdministratorCanLogIn(ctx context.Context, plan *drift.Report) bool {
	administrators, isKnown := e.administrators()
	if !isKnown || !administrators.CanLogIn() {
		return false
	}

	ports := e.reader.JudgeSSH(ctx, actionsOf(plan))
	return len(ports.Resources) == 0 || len(ports.Before) > 0 // otherwise the plan may be starting sshd
}

// IsLockedOut reports whether sshd runs, and provably no administrator can log in.
func (e *Engine) IsLockedOut(ctx context.Context) bool { return e.isLockedOutAfter(ctx, nil) }

// isLockedOutAfter is IsLockedOut for the time after the actions of some resources.
func (e *Engine) isLockedOutAfter(ctx context.Context, acting []drift.Resource) bool {
	administrators, isKnown := e.administrators()
	if !isKnown || !administrators.AreLockedOut(acting) {
		return false
	}

	open, _ := e.SSHPorts(ctx, nil)
	return len(open) > 0 && !e.reader.HasOtherSSHD()
}

// lastWayIn is plan.Options.LastWayIn.
func (e *Engine) lastWayIn(acting []drift.Resource) []string {
	administrators, isKnown := e.administrators()
	if !isKnown {
		return nil
	}
	return administrators.LastWayIn(acting)
}
