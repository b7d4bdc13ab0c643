package controller

import (
	"slices"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
)

// This file finishes what an interrupted controller has left of its rollout: the new login, and the soak.

// canConfirm reports whether a host's last change awaits a login that this controller can make. One that has failed and stays anyway
// needs none.
func (c *Controller) canConfirm(h *host) bool {
	u := h.planned.Unconfirmed
	isItsRecord := func(f ledger.Failure) bool { return f.Rollout == u.Rollout }
	isUnproved := slices.ContainsFunc(c.knownFailures().Of(h.Name).Where(ledger.State.IsUnproved), isItsRecord)
	return u.Login != nil && (u.WillRevert() || isUnproved)
}

// unfinishedSoaks returns the soaks of a host that this rollout waits for. A new change of the same resources replaces a soak.
func (c *Controller) unfinishedSoaks(h *host, r Rollout) ledger.Failures {
	return c.knownFailures().Of(h.Name).Filter(func(f ledger.Failure) bool {
		isWanted := slices.ContainsFunc(h.owes, f.IsCopyOf) || (r.Soak > 0 && !r.RetryFailed && h.planned.Plan != nil)
		return f.State() == ledger.Soaking && isWanted && !h.touches(f)
	})
}

// repeatFailedSoaks makes the soak of a plan as long as each failed one for whose proof other hosts wait.
func (c *Controller) repeatFailedSoaks(plan *jointPlan) {
	for _, h := range c.hosts {
		for _, f := range h.owes {
			if f.OwedSoak() > plan.soak {
				plan.soak = f.OwedSoak()
				c.Say("%s has failed the soak of rollout %s, so this one has a soak of %s too", h.Name, f.Rollout, plan.soak)
			}
		}
	}
}

// soakRecovered gives a part in the plan to each host that has recovered from a change for whose proof others wait, and has nothing to
// apply. Such a host may have got the change without its soak, as after a crash. Its empty apply is followed by one.
func (c *Controller) soakRecovered(plan *jointPlan) {
	isRecovered := func(f ledger.Failure) bool { return f.State() == ledger.Recovered }
	for _, h := range c.hostsAt(uninvolved) {
		if plan.soak > 0 && slices.ContainsFunc(h.owes, isRecovered) {
			plan.changes[h.Name] = h.planned.Plan.PlanHash
			h.stage = waiting
		}
	}
}

// finishEarlier finishes the unfinished rollouts of all hosts, and reports whether they have passed.
func (c *Controller) finishEarlier(q change.Request, r Rollout) bool {
	hosts := slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return !c.canConfirm(h) && len(c.unfinishedSoaks(h, r)) == 0 })
	if len(hosts) == 0 {
		return true
	}
	c.begin(len(hosts), changeTimeout)
	defer c.Bar.Pause()
	// All confirmations come first, because their timers do not wait for the soak of another host.
	remote.Each(hosts, c.Forks, func(h *host) {
		if u := h.planned.Unconfirmed; c.canConfirm(h) {
			c.resume(h, u.Rollout, q.Kind, func() { c.confirmEarlier(h, q) })
		}
	})
	remote.Each(hosts, c.Forks, func(h *host) {
		for _, f := range c.unfinishedSoaks(h, r) {
			if !c.halted.Load() {
				c.resume(h, f.Rollout, q.Kind, func() { c.awaitSoak(h, f, q) })
			}
		}
		c.tally.finished()
	})
	return !c.halted.Load()
}

// resume takes a step of an earlier rollout on a host. If that succeeds, the host is where it was in this one.
func (c *Controller) resume(h *host, rollout string, kind change.Kind, step func()) {
	present, result := h.outcome, h.result
	h.outcome = outcome{stage: started, began: time.Now(), attempt: c.record(h, rollout), reply: &remote.Reply{}}
	step()
	if c.conclude(h, kind) {
		h.outcome = present
		h.result = result
		return
	}
	c.halted.Store(true)
	if !h.isUndone() && !h.interrupted && h.safeUndo(rollout) != "" {
		undo := c.undoCommand(h.Name, h.safeUndo(rollout), c.failedProjects(h)...)
		c.atConsole(func() { c.unfinished = nextStep{text.ToUndo, undo} })
	}
}

func (c *Controller) confirmEarlier(h *host, q change.Request) {
	u := h.planned.Unconfirmed
	c.atConsole(func() { c.Say("%s: confirming rollout %s with a new login", h.Name, h.attempt.Rollout) })
	h.reply.Run = u.Run
	h.reply.Login = u.Login
	if u.WillRevert() {
		h.reply.Pending = u.Run
	}
	c.logInAgain(h, q)
}

func (c *Controller) awaitSoak(h *host, f ledger.Failure, q change.Request) {
	h.reply.Run = f.Run
	rest := max(0, time.Until(f.SoakEnds))
	c.atConsole(func() {
		c.Say("%s: waiting %s for the soak of rollout %s", h.Name, rest.Round(time.Second), h.attempt.Rollout)
	})
	if err := remote.Sleep(c.ctx, rest); err != nil {
		c.fail(h, noVerdict, err)
		return
	}
	c.afterSoak(h, q, c.askForVerdict)
}
