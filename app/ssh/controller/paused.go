package controller

import (
	"slices"

	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

// setStages decides which hosts wait for a change. It takes those that would refuse any change out of the plan: in a wave, such a host
// would test nothing, and its refusal would stop the others. A host that may still undo a change is blocked even without a plan.
func (c *Controller) setStages(plan *jointPlan) {
	for _, h := range c.hosts {
		hasPart := plan.changes[h.Name] != ""
		willRevert := h.planned.Unconfirmed.WillRevert() && !c.canConfirm(h)
		seemsDone := !hasPart && h.planned.Exit == drift.ExitOK
		switch {
		case willRevert || (hasPart && h.planned.Paused != "") || (seemsDone && h.isBusy()):
			h.stage = blocked
			delete(plan.changes, h.Name)
		case hasPart:
			h.stage = waiting
		}
	}
}

// isBusy reports whether another change was running when the host made its plan.
func (h *host) isBusy() bool {
	return h.planned.Exit == drift.ExitLocked || slices.ContainsFunc(h.earlier(), func(job remote.Job) bool { return job.Reply == nil })
}
