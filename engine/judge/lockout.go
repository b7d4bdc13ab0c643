package judge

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
func (h Host) administrators() (undo.Administrators, bool) {
	options, err := h.Reader.SSHDOptions()
	return undo.Administrators{Machine: h.Model, SSHDOptions: options}, err == nil
}

// MayLockOut reports whether an administrator is known to be able to log in by SSH, and the actions
// of a plan may end that.
func (h Host) MayLockOut(ctx context.Context, plan *drift.Report) bool {
	actions := actionsOf(plan)
	ports := h.Reader.JudgeSSH(ctx, actions)
	changesSSH := len(ports.Resources) > 0
	if changesSSH && len(ports.Before) == 0 { // the plan may be starting sshd
		return false
	}

	isRisky := func(r drift.Resource) bool { return actions[r.ID] != "" && mayConcernLogins(&r) }
	if !changesSSH && !slices.ContainsFunc(h.Resources, isRisky) {
		return false
	}

	administrators, isKnown := h.administrators()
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
func (h Host) IsLockedOut(ctx context.Context) bool { return h.IsLockedOutAfter(ctx, nil) }

// IsLockedOutAfter is IsLockedOut for the time after the actions of some resources.
func (h Host) IsLockedOutAfter(ctx context.Context, acting []drift.Resource) bool {
	administrators, isKnown := h.administrators()
	if !isKnown || !administrators.AreLockedOut(acting) {
		return false
	}

	open, _ := h.SSHPorts(ctx, nil)
	return len(open) > 0 && !h.Reader.HasOtherSSHD()
}

// LastWayIn is plan.Options.LastWayIn.
func (h Host) LastWayIn(acting []drift.Resource) []string {
	administrators, isKnown := h.administrators()
	if !isKnown {
		return nil
	}
	return administrators.LastWayIn(acting)
}
