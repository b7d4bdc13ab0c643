package controller

import (
	"gyrum.ai/cmd/gyrum/internal/remote"
	"gyrum.ai/engine/drift"
)

// leaveOutPaused takes the hosts that would refuse any change out of the plan, and returns them. In a wave, such a host would test
// nothing, and its refusal would stop the others.
func (c *Controller) leaveOutPaused(plan *jointPlan) (paused []string) {
	for _, h := range c.hosts {
		if plan.changes[h.Name] != "" && h.planned.Paused != "" {
			h.result, paused = &remote.Reply{Exit: drift.ExitRefused, Stderr: h.planned.Paused}, append(paused, h.Name)
			delete(plan.changes, h.Name)
		}
	}
	return paused
}
