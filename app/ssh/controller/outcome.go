package controller

import (
	"errors"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// stage is how far a rollout has come on a host.
type stage int

const (
	// uninvolved hosts have nothing to change, or no plan.
	uninvolved stage = iota
	// blocked hosts would refuse any change.
	blocked
	waiting
	started
)

// fault is a failure that the controller finds, although the host's reply may be good.
type fault int

const (
	noFault fault = iota
	// worse is a bad verdict, and noVerdict the lack of one.
	worse
	noVerdict
	// All further faults stop a rollout, whatever Rollout.MaxFailures allows.
	connectionLost
	loginInterrupted
	// goingDown leaves the new login to the next command, as an interruption does.
	goingDown
	loginFailed
	confirmationRefused
	unreachable
	notRecovered
)

// outcome is what has happened to a host in a rollout. report.go puts it into words.
type outcome struct {
	stage stage
	began time.Time
	// attempt is the record of the change.
	attempt ledger.Failure
	// reply is the host's answer to the change.
	reply *remote.Reply
	// login is nil unless a new login was due after the change.
	login *login

	fault fault
	// cause explains the fault, and moment is when it showed, such as "after the soak". harm has the findings of a bad verdict.
	cause  error
	moment string
	harm   []verdict.Finding

	// undo is nil unless the controller has tried to undo the change.
	undo *undoing
	// recovery is the reply to a change.Recover after the soak, or nil.
	recovery *remote.Reply
	// rebootTime is how long the host took to reboot and become healthy.
	rebootTime time.Duration
	// unwell are the earlier failures from which a successful change has not freed the host.
	unwell ledger.Failures
	// interrupted is set if the user has ended the command before the host's result.
	interrupted bool
}

// login is the new login after a change.
type login struct {
	*change.LoginReport
	// confirms is set if a successful login confirms the change. answer is the host's reply to that login.
	confirms bool
	answer   *remote.Reply
	// successor is the account that has replaced the one of the host record, or "".
	successor string
	// noTrial is why a configuration that sshd has not read could not be tested.
	noTrial error
}

// undoing is the undo of a change that the controller has found to be bad.
type undoing struct {
	reply *remote.Reply
	// lost is set if the host did not reply.
	lost bool
	// stillRefused is the error of a new login after the undo of a lock-out.
	stillRefused error
	// isGoingDown is set if a scheduled shutdown explains that error.
	isGoingDown bool
}

func (o *outcome) succeeded() bool { return o.fault == noFault && o.reply.Exit == drift.ExitOK }

// wasRejected reports whether the change has failed before it changed anything, as when a validator rejects a file.
func (o *outcome) wasRejected() bool {
	return o.reply.Ledger.Failed != nil && o.reply.Ledger.Failed.Unchanged
}

func (o *outcome) isUndone() bool {
	if o.undo != nil {
		return o.undo.reply.Exit == drift.ExitOK
	}
	return o.reply.Reverted || (o.outage() != nil && o.outage().Undone)
}

func (o *outcome) isConfirmed() bool {
	return o.login != nil && o.login.confirms && o.login.answer != nil
}

// blamesCredentials reports whether the host refuses the login as it did before the undo, although nothing of the change that could
// cause that is left.
func (o *outcome) blamesCredentials() bool {
	refusal := o.undo.stillRefused
	isAlike := remote.RefusedUser(refusal) && strings.HasPrefix(o.cause.Error(), refusal.Error()) // other accounts follow in the cause
	wasHarmless := o.login != nil && o.login.Affected == ""
	return isAlike && o.isUndone() && (len(o.undo.reply.Lost) == 0 || wasHarmless)
}

// isLatent reports whether a login will fail only after sshd's next start or a reboot.
func (o *outcome) isLatent() bool {
	_, is := errors.AsType[atNextStart](o.cause)
	return is
}

// fail records a fault, and stops the rollout if it is one that does.
func (c *Controller) fail(h *host, f fault, cause error) {
	h.fault = f
	h.cause = cause
	if f >= connectionLost {
		c.halted.Store(true)
	}
}

// conclude records and prints how a step has ended on a host, and reports whether it has succeeded.
func (c *Controller) conclude(h *host, kind change.Kind) bool {
	if h.succeeded() {
		c.checkRecovery(h)
	}
	if !h.succeeded() && h.goesFirst {
		c.halted.Store(true)
	}
	h.interrupted = !h.succeeded() && c.ctx.Err() != nil && h.reply.Ledger.Failed == nil
	c.recordOutcome(h)
	h.result = c.report(h, kind)
	c.printOutcome(h, kind)
	return h.succeeded()
}

// recordOutcome remembers what only the controller knows about an attempt. The host's replies have brought the rest.
func (c *Controller) recordOutcome(h *host) {
	neverArrived := h.lost && h.fault == noFault
	switch {
	case neverArrived:
		c.remember(h.attempt.After(ledger.Passed))
	case h.interrupted:
	case h.fault == loginFailed || h.fault == confirmationRefused || h.fault == unreachable || len(h.harm) > 0:
		failure := h.attempt.Fail(h.faultText(), h.harm...)
		failure.Latent = h.isLatent()
		c.remember(failure)
	}
}
