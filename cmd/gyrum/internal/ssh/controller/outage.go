package controller

import (
	"crypto/rand"
	"fmt"
	"slices"
	"time"

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/ssh/remote"
	"gyrum.ai/cmd/gyrum/internal/ui/text"
	"gyrum.ai/engine/drift"
)

// outage returns the services that the host's change has brought down, if the policy or an offer concerns them. It may return nil.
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
	q.OffersUndo = h.offersUndo
	r := c.changeRequest(h, q)
	r.Job = rand.Text()
	r.Downloads = h.mayFetch()
	h.recovery = c.callWithCatalog(h, r)
}

// offerUndo asks the person who has confirmed the plan whether to undo an outage, and prints the result of that undo.
func (c *Controller) offerUndo(h *host) {
	outage := h.outage()
	if !h.offersUndo || outage == nil || outage.Undone || h.undo != nil || c.ctx.Err() != nil {
		return
	}
	var yes bool
	var err error
	c.atConsole(func() {
		c.Say("%s", text.Clean(outage.Error()))
		for _, objection := range outage.Objections() {
			c.Say("before you undo it, note that %s", text.Clean(objection))
		}
		yes, err = c.Ask(c.ctx, fmt.Sprintf("Undo the change on host %s?", h.Name))
		if err != nil {
			c.Say("%v", err)
		}
	})
	if !yes {
		return
	}
	q := change.New(change.Undo)
	q.Run = h.reply.Run
	q.Down = outage.Services
	q.AutoConfirm = true
	h.began = time.Now()
	c.undoChange(h, q)
	a := &account{Controller: c, host: h, result: remote.Reply{Exit: drift.ExitError}}
	a.tellOfUndo()
	h.result = &a.result
	c.printOffered(h)
}
