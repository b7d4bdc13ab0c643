package controller

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/words"
)

// This file has the end of a rollout: the state in which it leaves each host, and the next command.

// fate is the state in which a rollout leaves a host. The summary names them in this order.
type fate int

const (
	unaffected fate = iota
	converged
	keepsChange
	unrepaired
	awaitsTimer
	reverted
	unchanged
	unknown
	stillRunning
	unverified
	hadErrors
	wasBlocked
	notStarted
)

// clauses word the fates for one host, and for several if that differs.
var clauses = map[fate]struct{ one, several string }{
	keepsChange:  {one: "What was changed stays on %s"},
	unrepaired:   {one: "The undo has not repaired %s"},
	awaitsTimer:  {"%s undoes the change unless it is confirmed", "%s undo the change unless it is confirmed"},
	reverted:     {one: "The change was undone on %s"},
	unchanged:    {one: "Nothing has changed on %s"},
	unknown:      {one: "The state of %s is unknown"},
	stillRunning: {one: "The change is still running on %s"},
	unverified:   {one: "The rollout was interrupted on %s"},
	hadErrors:    {"%s was left out because of errors", "%s were left out because of errors"},
	wasBlocked:   {"%s was left out because applies are blocked", "%s were left out because applies are blocked"},
	notStarted:   {"%s was not started", "%s were not started"},
}

func (h *host) fate() fate {
	switch {
	case h.stage == uninvolved && h.result.Exit != drift.ExitOK:
		return hadErrors
	case h.stage == uninvolved:
		return unaffected
	case h.stage == blocked:
		return wasBlocked
	case h.stage == waiting:
		return notStarted
	case h.isUnrepaired():
		return unrepaired
	case h.succeeded():
		return converged
	case h.interrupted && h.detached:
		return stillRunning
	case h.interrupted:
		return unverified
	}
	return h.fateAfterFailure()
}

func (h *host) fateAfterFailure() fate {
	neverArrived := h.lost && !h.detached && h.reply.Run == ""
	wasTooLate := h.login != nil && h.login.answer != nil && h.login.answer.Undone
	switch {
	case h.reply.Unchanged || h.wasRejected() || neverArrived:
		return unchanged
	case h.isUndone() || wasTooLate:
		return reverted
	case h.reply.Pending != "" && !h.isConfirmed() && (h.undo == nil || h.undo.lost):
		return awaitsTimer
	case h.reply.Run == "" || (h.undo != nil && h.undo.lost):
		return unknown
	}
	return keepsChange
}

func (c *Controller) hostsWith(fates ...fate) []*host {
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return !slices.Contains(fates, h.fate()) })
}

// summary returns the sentences about the state of the hosts.
func (c *Controller) summary(soak time.Duration, kind change.Kind) string {
	var sentences, parts []string
	if n := len(c.hostsWith(converged)); n > 0 {
		sentence := words.Count(n, "host") + " converged"
		if c.remainingProblems() != "" {
			sentence = "The change succeeded on " + words.Count(n, "host")
		}
		hasLeftChanges := func(h *host) bool { return len(h.reply.Lost) > 0 }
		if slices.ContainsFunc(c.hostsWith(converged), hasLeftChanges) {
			sentence += ", except for what cannot be undone"
		}
		if soak > 0 && c.ctx.Err() == nil && !c.hasFailures() {
			sentence += fmt.Sprintf(", and passed the soak of %s", soak)
		}
		sentences = append(sentences, sentence+".")
	}
	for f := keepsChange; f <= notStarted; f++ {
		names := namesOf(c.hostsWith(f))
		if len(names) == 0 {
			continue
		}
		clause := clauses[f].one
		if len(names) > 1 && clauses[f].several != "" {
			clause = clauses[f].several
		}
		if f == reverted && kind == change.Undo {
			clause = "The undo was taken back on %s"
		}
		if len(parts) > 0 {
			clause = strings.ToLower(clause[:1]) + clause[1:]
		}
		parts = append(parts, fmt.Sprintf(clause, listOfHosts(names)))
	}
	if last := len(parts) - 1; last > 0 {
		parts[last] = "and " + parts[last]
	}
	if len(parts) > 0 {
		sentences = append(sentences, strings.Join(parts, ", ")+".")
	}
	return strings.TrimSpace(strings.Join(append(sentences, c.remainingProblems()), " "))
}

// listOfHosts joins names as a sentence does.
func listOfHosts(names []string) string {
	list := text.SomeNames(names)
	at := strings.LastIndex(list, ", ")
	if at < 0 || strings.HasSuffix(list, " more") {
		return list
	}
	return list[:at] + " and " + list[at+len(", "):]
}

func (c *Controller) hasFailures() bool {
	return slices.ContainsFunc(c.hostsAt(started), func(h *host) bool { return !h.succeeded() })
}

// nextStep is the advice at the end of a rollout. It is empty if there is none.
type nextStep struct{ advice, command string }

// printSummary prints the end of a rollout. With JSON, only a failure gets its advice, as a message.
func (c *Controller) printSummary(plan *jointPlan, q change.Request) {
	hasFailed := c.hasFailures() || c.ctx.Err() != nil
	var steps []nextStep
	switch {
	case plan.Rollout == "" && c.unfinished.command != "":
		steps = append(steps, c.unfinished)
	case plan.Rollout == "":
	case hasFailed && q.Kind == change.Undo:
		steps = c.stepsAfterFailedUndo(q)
	case hasFailed:
		steps = append(steps, c.stepAfterFailure(q))
	case !c.Quiet && !c.JSON:
		steps = append(steps, c.stepAfterSuccess(q))
	}
	isWaiting := func(h *host) bool { return !h.cannotUndo }
	if !hasFailed && slices.ContainsFunc(c.hostsWith(hadErrors, wasBlocked), isWaiting) {
		steps = append(steps, nextStep{text.ToRepeat, c.repeatCommand(q)})
	}

	steps = slices.DeleteFunc(steps, func(s nextStep) bool { return s.command == "" })
	if c.JSON {
		for _, next := range steps {
			c.Say("%s: %s", next.advice, next.command)
		}
		return
	}

	sentences := c.summary(plan.soak, q.Kind)
	if slices.ContainsFunc(c.hostsWith(converged), (*host).undoesApply) {
		sentences += " Revert the commit too, or the next apply repeats it."
	}
	fmt.Fprintln(c.Out)
	if len(steps) == 0 {
		steps = []nextStep{{}}
	}
	for _, next := range steps {
		fmt.Fprint(c.Out, c.Style.Ending(sentences, next.advice, next.command))
		sentences = ""
	}
}

func (h *host) undoesApply() bool {
	return h.planned.Ledger.ToUndo != nil && h.planned.Ledger.ToUndo.Kind == string(change.Apply)
}

func (c *Controller) stepAfterSuccess(q change.Request) nextStep {
	undo := c.undoCommand(strings.TrimSpace(c.words), c.origin.Rollout)
	canUndo := func(h *host) bool { return !h.reply.NothingToRestore }
	wasRepaired := func(h *host) bool { return h.relapses.Has(c.origin.Rollout) }
	switch {
	case q.Kind == change.Patch && !q.Patch.Images, !slices.ContainsFunc(c.hostsWith(converged, unrepaired), canUndo):
		return nextStep{}
	case slices.ContainsFunc(c.hosts, wasRepaired):
		return nextStep{}
	case q.Kind == change.Undo:
		return nextStep{"To reverse this undo", undo}
	}
	return nextStep{toUndo(c.hostsWith(converged)), undo}
}

// changedHosts returns those on which the rollout may have left something to undo.
func (c *Controller) changedHosts() []*host {
	changed := c.hostsWith(converged, keepsChange, awaitsTimer, unknown, stillRunning, unverified)
	return slices.DeleteFunc(changed, func(h *host) bool {
		return h.reply.NothingToRestore || (h.reply.Run == "" && !h.detached)
	})
}

func (c *Controller) stepsAfterFailedUndo(q change.Request) []nextStep {
	apply := c.command(strings.TrimSpace(c.words), "apply")
	wasLockedOut := func(h *host) bool { return h.fault == loginFailed }
	isRefused := func(h *host) bool { return h.reply.Ledger.IsRefused }
	changed := c.changedHosts()
	switch {
	case slices.ContainsFunc(c.hostsWith(reverted), wasLockedOut):
		return []nextStep{{undoLocksOut, apply}}
	case slices.ContainsFunc(c.hostsAt(started), isRefused):
		return []nextStep{
			{"To undo although a test fails", c.repeatCommand(q, "--allow-rollback")},
			{"To keep the service working, correct the catalog instead, and run", apply},
		}
	case len(c.hostsWith(keepsChange, unchanged)) > 0 && !slices.ContainsFunc(changed, (*host).hasNewLogin):
		return []nextStep{{text.ToRepeat, c.repeatCommand(q)}}
	}
	return []nextStep{{withNewLogin("To complete the undo", changed), c.repeatCommand(q)}}
}

func (c *Controller) stepAfterFailure(q change.Request) nextStep {
	changed := c.changedHosts()
	undo := c.undoOfFailure(changed)
	switch {
	case q.Patch.Images && len(c.hostsWith(keepsChange, awaitsTimer)) > 0:
		return c.undoOfFailedProjects()
	case q.Patch.Images && c.ctx.Err() == nil: // what the other hosts have got works
	case undo != "":
		c.warnOfRotations(changed)
		return nextStep{toUndo(changed), undo}
	case c.ctx.Err() != nil:
		return nextStep{}
	}
	return nextStep{text.ToRepeat, c.repeatCommand(q)}
}

// undoOfFailure returns the commands that give up a failed change on some hosts, or "".
func (c *Controller) undoOfFailure(changed []*host) string {
	hosts := map[string][]string{}
	for _, h := range changed {
		rollout := c.rolloutToUndo(h)
		hosts[rollout] = append(hosts[rollout], h.Name)
	}
	if len(changed) > 1 && len(hosts[c.origin.Rollout]) == len(changed) {
		return c.undoCommand(strings.TrimSpace(c.words), c.origin.Rollout)
	}

	delete(hosts, "")
	var commands []string
	for _, rollout := range slices.Backward(slices.Sorted(maps.Keys(hosts))) {
		commands = append(commands, c.undoCommand(strings.Join(hosts[rollout], " "), rollout))
	}
	return strings.Join(commands, " && ")
}

// safeUndo returns a rollout unless its undo would return to a known failure. It then returns the
// first attempt, or "".
func (h *host) safeUndo(rollout string) string {
	if h.relapses.Has(rollout) {
		return h.relapses[rollout]
	}
	return rollout
}

// rolloutToUndo returns this rollout, or the failed one that it has repeated or tried to repair. It
// returns "" if each undo would return to a known failure.
func (c *Controller) rolloutToUndo(h *host) string {
	first := c.knownFailures().FirstAttempt(h.Name, c.origin.Rollout)
	isNew := func(id string) bool {
		hasFailed := slices.ContainsFunc(first.Findings, func(f verdict.Finding) bool { return f.Subject == id })
		return !hasFailed && !first.Touches(id)
	}
	if first.Rollout == "" || slices.ContainsFunc(h.causes(), isNew) {
		return h.safeUndo(c.origin.Rollout)
	}
	return h.safeUndo(first.Rollout)
}

// undoLocksOut is the advice after an undo that was taken back, as its repeat would be.
const undoLocksOut = "This undo locks you out. Repeat it with a login that it keeps, or with --undo-on never. " +
	"To revert only a part, correct the catalog and run"

// toUndo returns the advice before the command that undoes the change of some hosts.
func toUndo(changed []*host) string { return withNewLogin(text.ToUndo, changed) }

// withNewLogin adds to some advice that its command needs the new port or account of a host.
func withNewLogin(advice string, changed []*host) string {
	if slices.ContainsFunc(changed, (*host).hasNewLogin) {
		return advice + ", update the field ssh first, and run"
	}
	return advice
}

func (h *host) hasNewLogin() bool {
	return h.target.NewPort != 0 || (h.login != nil && h.login.successor != "")
}

// repeatCommand returns the command that plans a request again, with some more flags.
func (c *Controller) repeatCommand(q change.Request, more ...string) string {
	return c.commandOn(strings.TrimSpace(c.allWords), string(q.Kind), slices.Concat(c.undone, c.Repeated, more)...)
}

// warnOfRotations names the accounts whose logins an undo of the hosts' plans would break.
func (c *Controller) warnOfRotations(changed []*host) {
	for _, h := range changed {
		if h.planned == nil || h.planned.Plan == nil {
			continue
		}
		for _, w := range undo.RotationWarnings(h.planned.Plan.Items) {
			c.Say("%s: warning: a new password of %s cannot be undone; %s", h.Name, text.Clean(w.Account), text.Clean(w.Text))
		}
	}
}
