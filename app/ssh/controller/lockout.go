package controller

import (
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

// loginTime is how long a host waits for a new login after a change to what that login depends on, unless --confirm-within sets a time.
const loginTime = 2 * time.Minute

// protection is how a host is kept from locking the controller out.
type protection struct {
	// undoes is set if a change after which the login fails is undone.
	undoes bool
	// confirmWithin and guardLogin are those of change.Request.
	confirmWithin, guardLogin time.Duration
	// note is what the plan says about it, or "".
	note string
}

// timer returns the time after which a host undoes a change that awaits its confirmation.
func (p protection) timer() time.Duration { return cmp.Or(p.confirmWithin, p.guardLogin, loginTime) }

// protect decides how a host's plan is protected. q has no kind for a check.
func (c *Controller) protect(h *host, q change.Request) {
	optedOut := c.NoAutomaticUndo && q.ConfirmWithin == 0
	isProtected := q.UndoOn.Includes(change.OnLockout)
	h.protection = protection{undoes: q.Kind != "" && isProtected && !optedOut, confirmWithin: q.ConfirmWithin}
	if h.undoes && q.ConfirmWithin == 0 {
		h.guardLogin = loginTime
	}

	isRisky := q.Kind != "" && h.planned.Access != nil
	if isRisky {
		h.note = h.riskNote()
	}
	undoIsLikely := q.ConfirmWithin > 0 || q.UndoOnFailure || (isRisky && h.undoes)
	if !undoIsLikely {
		h.planned.Lost = nil
	}
}

// riskNote returns what the plan says about a change that is likely to lock the controller out.
func (h *host) riskNote() string {
	access := h.planned.Access
	var lines []string
	if len(access.Resources) > 0 {
		lines = append(lines, "your login depends on "+text.SomeNames(access.Resources))
	}
	if closed := access.Closed(); len(closed) > 0 {
		lines = append(lines, "this plan closes SSH's port "+strings.Join(closed, " and "))
		if len(access.After) > 0 {
			lines = append(lines, "the new login is tried on port "+strings.Join(access.After, " and "))
		}
	}
	if h.undoes {
		lines = append(lines, "if the new login fails, the change is undone (--undo-on never opts out)")
	}
	if len(access.Resources) > 0 || (h.undoes && len(h.planned.Lost) > 0) {
		lines = append(lines, "the undo may not end a lock-out, because it cannot fully reverse this plan")
	}
	return strings.Join(lines, "\n")
}

// limitsLogins reports whether the catalog gives a host a firewall rule that limits the rate of connections.
func (h *host) limitsLogins() bool {
	return h.declared != nil && slices.ContainsFunc(h.declared.Resources, func(r drift.Resource) bool { return r.Text("action") == "limit" })
}

// logInAgain proves through a new connection that a changed host still admits the controller, and confirms the change. If that fails,
// it stops the rollout and, if the host is protected, undoes the change through the first connection.
func (c *Controller) logInAgain(h *host, q change.Request) {
	if h.lost && h.target.Detached { // the change may be what has ended the connection
		c.fail(h, connectionLost, nil)
	}
	if h.reply.Login == nil { // nothing was changed, or nothing is known
		return
	}
	hasFailed := h.reply.Exit != drift.ExitOK
	// Only an explicit --confirm-within also undoes an apply that has failed for another reason.
	leftToTimer := q.ConfirmWithin > 0 && hasFailed && h.reply.Pending != ""
	h.login = &login{LoginReport: h.reply.Login, confirms: !leftToTimer}

	answer, err := (&proof{Controller: c, host: h, login: h.login}).logIn()
	switch {
	case err != nil && c.ctx.Err() != nil:
		c.fail(h, loginInterrupted, err)
		return
	case h.login.Affected == "" && c.isGoingDown(h, err):
		c.fail(h, goingDown, errGoingDown)
		return
	case err != nil:
		c.fail(h, loginFailed, err)
		if h.undoes {
			c.undoLockout(h, h.login.Run)
		}
		return
	}
	h.login.answer = answer
	c.learn(h, answer)
	hasUndoneItself := answer.Undone && hasFailed && h.reply.Pending == ""
	if answer.Exit != drift.ExitOK && !hasUndoneItself {
		c.fail(h, confirmationRefused, errors.New(replyError(answer)))
	}
}

// undoLockout undoes a run through the connection that is still open, and tries the login again.
func (c *Controller) undoLockout(h *host, run string) {
	q := change.New(change.Confirm)
	q.Run = run
	q.Reject = true
	c.undoChange(h, q)
	if !h.lost {
		c.Transport.Follow(c.ctx, &h.target, nil)
		h.undo.stillRefused = c.ping(h)
		h.undo.isGoingDown = c.isGoingDown(h, h.undo.stillRefused)
	}
}

var errGoingDown = errors.New("a new login is untested, because the host is going down; " +
	"once it is back, run the same command again")

// isGoingDown asks through the open connection whether a scheduled shutdown explains a
// refused login.
func (c *Controller) isGoingDown(h *host, refusal error) bool {
	if remote.FailureOf(refusal) != remote.AccountRefused {
		return false
	}
	reply, err := c.Transport.Call(c.ctx, &h.target, remote.Request{Kind: remote.Ping, Host: h.Name, Keep: true})
	return err == nil && reply.GoingDown
}

// ping makes a new login. The earlier connection stays open if that fails.
func (c *Controller) ping(h *host) error {
	_, err := c.Transport.Reconnect(c.ctx, &h.target, remote.Request{Kind: remote.Ping, Host: h.Name, Keep: true}, c.ConnectTimeout)
	return err
}
