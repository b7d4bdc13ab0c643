package controller

import (
	"crypto/rand"
	"slices"

	"gyrum.ai/app/change"
)

// outage returns the services that the host's change has brought down, if the policy concerns them.
// It may return nil.
func (o *outcome) outage() *change.Outage {
	if o.recovery != nil {
		return o.recovery.Outage
	}
	return o.reply.Outage
}

// recoverAfterSoak lets a host decide whether the findings of its soak are an outage, and undo its change as it would have at its end.
func (c *Controller) recoverAfterSoak(h *host, asked change.Request) {
	known := c.knownFailures()
	q := change.New(change.Recover)
	q.Run = h.reply.Run
	q.Harm = known[slices.IndexFunc(known, h.attempt.IsCopyOf)].Findings
	q.UndoOn = asked.UndoOn
	r := c.changeRequest(h, q)
	r.Job = rand.Text()
	r.Downloads = h.mayFetch(change.Undo)
	h.recovery = c.callWithCatalog(h, r)
}
