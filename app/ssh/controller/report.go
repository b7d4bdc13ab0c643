package controller

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

// This file puts the outcome of a host into words.

// account is the result of one host while it is put into words.
type account struct {
	*Controller
	host   *host
	kind   change.Kind
	result remote.Reply
}

// report returns a host's outcome as the result that is printed and decides its exit code.
func (c *Controller) report(h *host, kind change.Kind) *remote.Reply {
	switch {
	case h.stage == blocked && h.isBusy():
		return &remote.Reply{Exit: drift.ExitLocked, Stderr: "another change is running"}
	case h.stage == blocked:
		return &remote.Reply{Exit: drift.ExitRefused, Stderr: h.planned.Paused}
	case h.stage == waiting:
		return &remote.Reply{Exit: drift.ExitRefused, Stderr: "not started"}
	}
	a := &account{Controller: c, host: h, kind: kind, result: *h.reply}
	if h.fault != noFault {
		a.result.Exit = drift.ExitError
	}
	if h.interrupted && h.detached {
		a.result.Stderr = fmt.Sprintf("interrupted: the %s continues on the host, and the next contact reports its result", kind)
		return &a.result
	}
	if h.login != nil {
		a.tellOfLogin()
	}
	if h.rebootTime > 0 {
		a.tell("%s", h.rebootText())
	}
	a.tell("%s", h.reply.Unrestored)
	a.tell("%s", h.reply.LeftDown)
	for _, attempts := range h.unwell.Attempts() {
		a.tell("the host has not recovered: %s", attempts[len(attempts)-1])
	}
	a.tell("%s", h.faultText())
	if h.fault == loginFailed && h.login != nil && h.login.Affected != "" {
		a.tell("the change has affected %s", h.login.Affected)
	}
	if h.recovery != nil {
		a.tellOfReply(h.recovery)
	}
	if h.undo != nil {
		a.tellOfUndo()
	}
	a.tellWhatRemains()
	if h.wasRejected() && len(h.planned.Dropped) > 0 { // a cleanup of all hosts would leave each without the old and the new resource
		a.tell("if a resource that the catalog no longer declares is the cause, change one host at a time: %s && %s",
			c.command(h.Name, "cleanup"), c.command(h.Name, "apply"))
	}
	return &a.result
}

// tell adds a line to the messages.
func (a *account) tell(format string, args ...any) {
	line := strings.TrimSpace(fmt.Sprintf(format, args...))
	if line == "" {
		return
	}
	if a.result.Stderr != "" && !strings.HasSuffix(a.result.Stderr, "\n") {
		a.result.Stderr += "\n"
	}
	a.result.Stderr += line + "\n"
}

func (o *outcome) rebootText() string {
	return fmt.Sprintf("rebooted, checked and healthy after %s", o.rebootTime.Round(time.Second))
}

// faultText returns the sentence about the fault, or "".
func (o *outcome) faultText() string {
	var sentence string
	switch {
	case o.fault == notRecovered:
		return "no further host gets this plan until it is well"
	case o.fault == loginInterrupted:
		return "interrupted before a new login"
	case o.cause == nil:
		return ""
	case o.fault != loginFailed:
		sentence = strings.TrimSpace(o.cause.Error())
	case o.isLatent():
		sentence = "a new login fails, at the latest after a reboot: " + o.cause.Error()
	case errors.Is(o.cause, errNoPassword):
		sentence = "a new login failed: sudo asks for a password, or has no rule for this account any more"
	default:
		sentence = "a new login failed: " + strings.TrimPrefix(o.cause.Error(), remote.ErrUnreachable.Error()+": ")
	}
	if o.moment != "" {
		return o.moment + ": " + sentence
	}
	return sentence
}

// tellOfLogin reports a new login that has worked, and what the user must change for the next one.
func (a *account) tellOfLogin() {
	h, l := a.host, a.host.login
	if l.noTrial != nil {
		a.tell("warning: %v; reload sshd and log in while you have a session open", l.noTrial)
	}
	if l.answer == nil {
		return
	}
	destination := remote.WithPort(h.target.Destination, h.target.NewPort)
	if h.target.NewPort != 0 {
		a.tell("sshd has moved to port %d; change the field ssh of the host record, or your ssh_config", h.target.NewPort)
	}
	if l.NextPort != 0 && h.target.NewPort == 0 {
		a.tell("warning: sshd will move to port %d at its next start; declare ssh.service or ssh.socket with restart_on to move it now, "+
			"or change your ssh_config or the field ssh of the host record then", l.NextPort)
		if next := remote.WithPort(h.target.Destination, l.NextPort); next != "" {
			a.tell("ssh: %s", next)
		}
	}
	if l.successor != "" {
		lost := "log in with sudo"
		if l.User == "root" {
			lost = "log in"
		}
		a.tell("%s can no longer %s, and %s can; change the field ssh of the host record", l.User, lost, l.successor)
	}
	if destination != "" && (h.target.NewPort != 0 || l.successor != "") {
		a.tell("ssh: %s", destination)
	}
}

// tellOfReply adds what the host has printed during an undo.
func (a *account) tellOfReply(undo *remote.Reply) {
	if a.JSON {
		a.result.Stdout += undo.Stdout
	} else if strings.TrimSpace(undo.Stdout) != "" { // after the failure that explains it
		a.tell("undoing the change:\n%s", undo.Stdout)
	}
	a.tell("%s", undo.Stderr)
}

func (a *account) tellOfUndo() {
	h, undo := a.host, a.host.undo
	if h.fault == loginFailed && undo.lost {
		a.tell("the first connection has ended too, so it cannot undo the change: %s", undo.reply.Stderr)
		return
	}
	a.tellOfReply(undo.reply)

	outcome := "the change was undone through the first connection"
	if a.kind == change.Undo {
		outcome = "the undo was taken back through the first connection"
	}
	if !h.isUndone() {
		outcome = "the undo through the first connection was not complete"
	}
	switch {
	case h.fault != loginFailed && h.isUndone():
		a.tell("the apply was undone as far as possible")
	case h.fault != loginFailed:
		a.tell("the undo failed")
	case undo.isGoingDown:
		a.tell("%s; the host is going down and refuses logins, "+
			"so apply this change without a scheduled shutdown", outcome)
	case h.blamesCredentials():
		a.tell("%s, and a new login fails in the same way; check your key or your agent, which may have expired or need a confirmation", outcome)
	case undo.stillRefused != nil:
		a.tell("%s, and a new login still fails; repair the host through an open session or its console: %v", outcome, undo.stillRefused)
	default:
		a.tell("%s, and a new login works", outcome)
	}
}

// tellWhatRemains says what becomes of a change that is neither confirmed nor undone.
func (a *account) tellWhatRemains() {
	h := a.host
	switch {
	case h.isConfirmed() || (h.undo != nil && !h.undo.lost):
	case h.fault == connectionLost && h.confirmWithin > 0:
		a.tell("not confirmed: the host undoes this apply after %s", h.confirmWithin)
	case h.fault == connectionLost && h.guardLogin > 0:
		a.tell("not confirmed: if the change has affected the address, the route, the firewall rules or the login of this connection, "+
			"the host undoes it after %s", h.guardLogin)
	case h.reply.Pending != "":
		a.tell("not confirmed: the host undoes this apply after %s, unless you run %s", h.timer(), a.command(h.Name, "confirm"))
	case h.fault == loginFailed && h.login != nil && h.undo == nil:
		a.tell("the changes stay; if that is not intended, undo them, or repair the host through an open session or its console")
	}
}
