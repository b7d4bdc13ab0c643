package controller

import (
	"fmt"
	"time"

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/remote"
	"gyrum.ai/cmd/gyrum/internal/text"
	"gyrum.ai/engine/drift"
)

// loginTime is how long a plan that could lock the controller out waits for a new login, unless --confirm-within sets a time.
const loginTime = 2 * time.Minute

// protect decides when a host undoes its plan unless a new login confirms it.
func (c *Controller) protect(h *host, q change.Request) {
	asks := c.Ask != nil && q.Kind != "" && q.ConfirmPlan == "" && !q.AutoConfirm
	strict := h.declared != nil && h.declared.Strict()
	h.confirmWithin = q.ConfirmWithin
	if h.planned.Access != nil && q.ConfirmWithin == 0 && !c.NoAutomaticUndo && (strict || asks) {
		h.confirmWithin = loginTime
	}
	if h.confirmWithin == 0 && !q.UndoOnFailure {
		h.planned.Lost = nil
	}
}

// loginNote returns what the plan says about a change that could lock the controller out, or "".
func (h *host) loginNote() string {
	if h.planned.Access == nil {
		return ""
	}
	note := "a new login follows, because of " + text.SomeNames(h.planned.Access.Resources)
	if h.confirmWithin > 0 {
		note += fmt.Sprintf("\nif it fails, the host undoes the apply after %s (--confirm-within 0 opts out)", h.confirmWithin) + h.undoLimit()
	}
	return note
}

// undoLimit returns the line that follows a promise of an automatic undo if that cannot reverse the whole plan, or "".
func (h *host) undoLimit() string {
	if len(h.planned.Lost) == 0 {
		return ""
	}
	return "\nthe undo may not end a lock-out, because it cannot fully reverse this plan"
}

// logInAgain proves through a new connection that logins and sudo still work, and confirms the apply if that waits for it. If the
// login fails, no further host is changed, whatever Rollout.MaxFailures allows.
func (c *Controller) logInAgain(h *host, q change.Request) {
	result, risky := h.result, h.planned.Access != nil
	add := func(format string, args ...any) {
		if n := len(result.Stderr); n > 0 && result.Stderr[n-1] != '\n' {
			result.Stderr += "\n"
		}
		result.Stderr += fmt.Sprintf(format, args...)
	}
	// Only an explicit --confirm-within also undoes an apply that has failed for another reason.
	confirms := result.Pending != "" && (result.Exit == drift.ExitOK || q.ConfirmWithin == 0)
	if result.Pending != "" && !confirms {
		add("not confirmed: the host undoes this apply in %s, unless you run %s", h.confirmWithin, c.command(h.Name, "confirm"))
	}
	if h.lost && risky {
		c.halted.Store(true)
	}
	if h.lost || !confirms && (!risky || result.Exit == drift.ExitRefused || result.Exit == drift.ExitLocked) {
		return
	}
	if result.Lockout != "" { // a confirmation would keep it
		c.refuseLockout(h, add)
		return
	}
	r, within := remote.Request{Host: h.Name, Ping: true}, c.ConnectTimeout
	if confirms {
		r, within = c.changeRequest(h, change.Request{Kind: change.Confirm, Run: result.Pending}), h.confirmWithin
	}
	reply, err := c.client.Reconnect(c.ctx, &h.target, r, within)
	switch {
	case err != nil && result.Pending != "":
		add("a new login failed, so the host undoes this apply after %s: %v%s", h.confirmWithin, err, h.undoLimit())
	case err != nil:
		add("a new login failed, and the changes stay; repair the host through an open session or its console: %v", err)
	default:
		add("%s", reply.Stderr)
	}
	if err != nil {
		c.halted.Store(true)
	} else if h.target.AtNewPort {
		add("sshd has moved to port %d; change the field ssh of the host record, or your ssh_config", h.target.NewPort)
	}
	if err != nil || reply.Exit != drift.ExitOK {
		result.Exit = drift.ExitError
	}
}

// refuseLockout fails a host on which a new login may still work, but not after sshd's next start or a reboot.
func (c *Controller) refuseLockout(h *host, add func(string, ...any)) {
	c.halted.Store(true)
	h.result.Exit = drift.ExitError
	add("a new login fails, at the latest after a reboot: %s", h.result.Lockout)
	if h.result.Pending != "" {
		add("the host undoes this apply after %s, unless you run %s%s", h.confirmWithin, c.command(h.Name, "confirm"), h.undoLimit())
	} else {
		add("the changes stay; if that is not intended, run %s", c.command(h.Name, "undo", h.result.Run))
	}
}
