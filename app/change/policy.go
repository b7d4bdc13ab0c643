package change

import (
	"cmp"
	"context"
	"slices"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/catalog"
)

// UndoOn is the policy for automatic undos: the flag --undo-on, or else the setting undo_on of
// catalog.yaml. It is empty where the setting does not count.
type UndoOn string

// The policies.
const (
	Never       UndoOn = "never"
	OnLockout   UndoOn = "lockout"
	OnOutage    UndoOn = "outage"
	OnUnhealthy UndoOn = "unhealthy"
	OnFailure   UndoOn = "failure"
)

// Policies lists the values of UndoOn. Each includes those before it.
var Policies = []UndoOn{Never, OnLockout, OnOutage, OnUnhealthy, OnFailure}

// Includes reports whether a policy undoes everything that another one does.
func (u UndoOn) Includes(other UndoOn) bool {
	return slices.Index(Policies, u) >= slices.Index(Policies, other)
}

// WithSetting returns the request with the policy that holds for it in a catalog. The flag takes precedence over the setting.
func (q Request) WithSetting(c *catalog.Catalog) Request {
	return q.withPolicy(UndoOn(c.UndoOn()))
}

func (q Request) withPolicy(setting UndoOn) Request {
	q.UndoOn = cmp.Or(q.UndoOn, setting)
	if q.UndoOn == OnFailure && q.isUndoable() {
		q.UndoOnFailure = true
	}
	return q
}

// isUndoable reports whether the host may undo the request by itself after its verdict. The undo of a patch would downgrade packages.
func (q Request) isUndoable() bool {
	return q.Kind == Apply || q.Kind == Cleanup || q.Kind == Recover || q.patchesImages()
}

// UndoesOutage reports whether the request asks for the undo of an outage.
func (q Request) UndoesOutage() bool {
	return q.isUndoable() && (q.UndoOn.Includes(OnOutage) || q.UndoOnFailure)
}

// adoptPolicy settles the policy of the request. The setting does not count for an image. The
// approvers of a hub's rollout sign its policy. If they have signed none, only never counts.
func (r *run) adoptPolicy(ctx context.Context) {
	if !r.isUndoable() || r.Config.Image {
		return
	}

	setting, err := exit.UntilStopped(ctx, func() (UndoOn, error) { return settingOf(r.Config.Catalog) })
	r.logError(err) // the engine reports what is wrong with the catalog
	if r.Confirmer.Approval != "" && setting != Never {
		return
	}
	r.Request = r.withPolicy(setting)
	r.outcome.UndoesFailure = r.UndoOnFailure
}

func settingOf(dir string) (UndoOn, error) {
	c, err := catalog.Open(dir)
	if err != nil {
		return "", err
	}
	defer c.Close()
	return UndoOn(c.UndoOn()), nil
}

// runsHealthCommands reports whether the request is an apply that a person has started or approved.
// Timers, the agent, a bootstrap and rehearsals run gyrum in a unit without an approval.
func (r *run) runsHealthCommands() bool {
	isUnattended := r.Confirmer.Via == "timer" || r.Confirmer.Via == "unit" && r.Confirmer.Approval == ""
	return r.Kind == Apply && !isUnattended
}

// asks reports whether a person confirms the plan.
func (r *run) asks() bool { return r.Ask != nil && r.ConfirmPlan == "" && !r.AutoConfirm }
