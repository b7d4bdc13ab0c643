package controller

import (
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/rollback"
	"gyrum.ai/engine/journal"
)

// maxClockSkew is how far ahead another controller's clock may be. A host cannot push the IDs of rollouts further into the future.
const maxClockSkew = 24 * time.Hour

// admit returns an error if earlier rollouts forbid a plan.
func (c *Controller) admit(plan *jointPlan, kind change.Kind, r Rollout) error {
	if kind != change.Apply && kind != change.Cleanup {
		return nil
	}
	if err := c.checkCheckout(plan, r.AllowRollback); err != nil {
		return err
	}
	return c.orderProofs(r.RetryFailed)
}

// identify gives the rollout an ID that sorts after those of the hosts' earlier rollouts.
func (c *Controller) identify(plan *jointPlan, kind change.Kind) error {
	limit, err := journal.NewID(time.Now().Add(maxClockSkew), nil, "")
	if err != nil {
		return err
	}
	after := ""
	for _, h := range c.hosts {
		if last := h.planned.Ledger.Position.LastRollout; journal.IsID(last) && last < limit {
			after = max(after, last)
		}
	}
	plan.Rollout, err = journal.NewID(time.Now(), nil, after)
	if err != nil {
		return err
	}
	if kind == change.Apply || kind == change.Cleanup {
		c.origin = rollback.OriginOf(c.Catalog, c.commit().ID)
	}
	c.origin.Rollout = plan.Rollout
	if c.Verbose {
		c.Say("rollout %s", plan.Rollout)
	}
	return nil
}

// jobKind returns what a job does. Its ID begins with that, unless release 0.4.0 or an earlier one has started it.
func jobKind(id string) string {
	kind, _, found := strings.Cut(id, "-")
	known := []change.Kind{change.Undo, change.Cleanup, change.Patch}
	switch {
	case found && slices.Contains(known, change.Kind(kind)):
		return kind
	case found && (change.Kind(kind) == change.Confirm || change.Kind(kind) == change.Recover): // these run as jobs only to undo
		return string(change.Undo)
	}
	return string(change.Apply)
}
