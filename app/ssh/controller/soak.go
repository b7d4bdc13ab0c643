package controller

import (
	"crypto/rand"
	"errors"
	"slices"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

const afterTheSoak = "after the soak"

// afterSoak logs in to a changed host once more, and has it judged. It undoes a bad change if the request says so.
func (c *Controller) afterSoak(h *host, q change.Request, judge func(*host)) {
	h.moment = afterTheSoak
	err := c.ping(h)
	if c.isGoingDown(h, err) {
		c.fail(h, goingDown, errGoingDown)
		return
	}

	if err != nil {
		c.fail(h, loginFailed, err)
	} else {
		judge(h)
	}
	mayUndo := h.fault != noFault && h.reply.Run != "" && c.ctx.Err() == nil
	switch {
	case mayUndo && h.fault == loginFailed && (h.undoes || q.UndoOnFailure):
		c.undoLockout(h, h.reply.Run)
	case mayUndo && q.UndoOnFailure:
		undo := change.New(change.Undo)
		undo.Run = h.reply.Run
		undo.Projects = c.failedProjects(h)
		undo.AutoConfirm = true
		c.undoChange(h, undo)
	case mayUndo && h.fault == worse && q.UndoesOutage():
		c.recoverAfterSoak(h, q)
	}
}

// askForVerdict lets a host judge the soak of its attempt.
func (c *Controller) askForVerdict(h *host) {
	r := c.request(h)
	r.Kind = remote.Record
	r.Keep = true
	r.Ledger.Review = true
	r.Ledger.Failures = c.knownFailures().Filter(h.attempt.IsCopyOf)
	r.Ledger.Soak = ledger.Soak{Rollout: h.attempt.Rollout, SameCatalog: h.attempt.Rollout == c.origin.Rollout, Ignore: h.selection.Ignore}
	reply := c.callWithCatalog(h, r)
	known := c.knownFailures()
	at := slices.IndexFunc(known, h.attempt.IsCopyOf)
	switch {
	case h.lost:
		c.fail(h, connectionLost, errors.New(replyError(reply)))
	case reply.Exit != drift.ExitOK:
		c.fail(h, noVerdict, errors.New(replyError(reply)))
	case known[at].State().IsUnproved():
		c.fail(h, noVerdict, errors.New("the host is busy with another run, or its change is not confirmed"))
	case known[at].State() != ledger.Passed:
		h.moment = "" // the host has named it
		c.fail(h, worse, errors.New(known[at].Why))
	}
}

// undoChange runs a request that undoes the host's change, through the connection that is still open.
func (c *Controller) undoChange(h *host, q change.Request) {
	r := c.changeRequest(h, q)
	r.Job = rand.Text()
	r.Downloads = h.mayFetch(change.Undo)
	r.Keep = true
	reply := c.callUndo(h, r)
	h.undo = &undoing{reply: reply, lost: h.lost}
}
