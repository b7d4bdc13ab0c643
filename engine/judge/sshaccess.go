package judge

import (
	"context"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/sshd"
)

// GuardSSH is like plan.Options.Guard. It refuses all changes of sshd and the firewall if together
// they close SSH's last port.
func (h Host) GuardSSH(ctx context.Context, actions map[string]drift.Verb) ([]string, string) {
	judge := func(ctx context.Context) (sshd.Access, error) { return h.Reader.JudgeSSH(ctx, actions), nil }
	a, _ := host.Attend(ctx, judge) // the caller notices the end of ctx
	return a.Resources, a.Lockout
}

func actionsOf(plan *drift.Report) map[string]drift.Verb {
	actions := map[string]drift.Verb{}
	for _, it := range plan.Items {
		if it.Action.Verb != drift.Noop && it.Severity != drift.SeverityError && it.HeldBack == "" {
			actions[it.Resource.ID] = it.Action.Verb
		}
	}
	return actions
}

// SSHPorts returns the ports on which this machine can be reached by SSH before and after a plan. Both are empty if the plan changes
// neither sshd nor a firewall. Without a plan, both describe the present.
func (h Host) SSHPorts(ctx context.Context, plan *drift.Report) (before, after []string) {
	var actions map[string]drift.Verb
	if plan != nil {
		actions = actionsOf(plan)
	}
	if h.IsTape || h.IsImage || plan != nil && len(actions) == 0 {
		return nil, nil
	}
	if plan == nil {
		h.Reader.Forget()
	}
	a := h.Reader.JudgeSSH(ctx, actions)
	return a.Before, a.After
}

// AffectsLogin returns the resources of a plan that change sshd, a firewall, sudo, or the account or the keys of a user.
// Many other changes lock a user out too, so this is only a guess for the time in which the effect of a change cannot be observed yet.
func (h Host) AffectsLogin(ctx context.Context, plan *drift.Report, user string) (ids []string) {
	actions := actionsOf(plan)
	if h.IsTape || len(actions) == 0 {
		return nil
	}
	changesBoot, affectsLogin := h.Reader.ChangesBootFirewall(ctx), h.Reader.AffectsLogin(ctx, user)
	for i := range h.Resources {
		if res := &h.Resources[i]; actions[res.ID] != "" && (changesBoot(res) || affectsLogin(res)) {
			ids = append(ids, res.ID)
		}
	}
	return ids
}

// SSHDCommand returns the command line with which this machine starts sshd.
func (h Host) SSHDCommand() []string { return h.Reader.SSHDCommand() }

// SSHDAfterReboot returns why sshd would not start after a reboot, or "" if no reason is known.
func (h Host) SSHDAfterReboot(ctx context.Context) string {
	return h.Reader.LoginAfterReboot(ctx)
}
