package engine

import (
	"context"
	"slices"
	"strings"

	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/gates"
)

// administrators returns the judge of this machine's logins. It reports false if sshd's options are
// unknown.
func (e *Engine) administrators() (undo.Administrators, bool) {
	options, err := e.reader.SSHDOptions()
	return undo.Administrators{Machine: e.config.Machine, SSHDOptions: options}, err == nil
}

// MayLockOut reports whether an administrator is known to be able to log in by SSH, and the actions
// of a plan may end that.
func (e *Engine) MayLockOut(ctx context.Context, plan *drift.Report) bool {
	actions := actionsOf(plan)
	ports := e.reader.JudgeSSH(ctx, actions)
	changesSSH := len(ports.Resources) > 0
	if changesSSH && len(ports.Before) == 0 { // the plan may be starting sshd
		return false
	}

	isRisky := func(r drift.Resource) bool { return actions[r.ID] != "" && mayConcernLogins(&r) }
	if !changesSSH && !slices.ContainsFunc(e.target.Resources, isRisky) {
		return false
	}

	administrators, isKnown := e.administrators()
	return isKnown && administrators.CanLogIn()
}

// mayConcernLogins reports whether the action of a resource may change who can log in. Units and
// most files cannot, so the usual apply reads no account.
func mayConcernLogins(r *drift.Resource) bool {
	kind, name := r.Owned()
	if kind != drift.File || r.Text("state") == "absent" {
		return kind != drift.Unit
	}

	isKnown := gates.Has(name, gates.AffectsLogin|gates.HoldsLogins|gates.Restricts)
	return isKnown || r.LinkTarget() != "" || strings.Contains(name, "ssh") || strings.Contains(name, "key")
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
