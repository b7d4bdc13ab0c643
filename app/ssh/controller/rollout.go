package controller

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/waves"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// Rollout is the pace of a change.
type Rollout struct {
	Waves       []string
	MaxFailures int
	Soak        time.Duration
	// RetryFailed lets no host wait for the proof of another. AllowRollback allows a plan that takes back a commit which the checkout lacks.
	RetryFailed, AllowRollback bool
}

// Apply shows one plan for the hosts that the words select, and executes it.
func (c *Controller) Apply(words string, q change.Request, r Rollout) error {
	q = q.WithSetting(c.catalog.Catalog)
	plan, err := c.checkHosts(words, q, nil)
	if err != nil {
		return err
	}
	apply := func(h *host) {
		job := c.job(h, q)
		job.Ledger.SoakTime = plan.soak
		h.reply = c.callWithCatalog(h, job)
		c.logInAgain(h, q)
	}
	err = c.rollOut(plan, q, r, steps{change: apply, judge: c.askForVerdict})
	if !errors.Is(err, change.ErrKeepEdits) {
		return err
	}

	c.disconnect()
	c.hosts = nil
	c.awaited = nil
	c.Repeated = append(c.Repeated, "--keep-edits")
	q.Selection.KeepEdits = true
	return c.Apply(words, q, r)
}

// job returns the request that executes the plan which the host has shown.
func (c *Controller) job(h *host, q change.Request) remote.Request {
	q.ConfirmPlan, q.AutoConfirm, q.ConfirmWithin = h.planned.Plan.PlanHash, false, h.confirmWithin
	q.HashConfirmed = c.confirmedBy
	q.GuardLogin = h.guardLogin
	c.Transport.Follow(c.ctx, &h.target, h.planned.Access)
	q.Origin = c.origin
	r := c.changeRequest(h, q)
	c.beginAttempt(h, q.Kind)
	r.Ledger.Attempt = &h.attempt
	r.Job = rand.Text()
	r.Downloads = h.mayFetch(q.Kind)
	return r
}

// asks reports whether a person confirms a request.
func (c *Controller) asks(q change.Request) bool {
	return c.Ask != nil && q.ConfirmPlan == "" && !q.AutoConfirm
}

// confirmed returns an error unless the user confirms the plan.
func (c *Controller) confirmed(plan *jointPlan, q change.Request, waves [][]string) error {
	switch {
	case q.ConfirmPlan != "" && q.ConfirmPlan != plan.PlanHash:
		c.printHash(plan)
		return fmt.Errorf("the confirmed plan (%s) is not the one that the hosts need now; read the new one and confirm that", q.ConfirmPlan)
	case q.AutoConfirm:
		c.confirmedBy = journal.ByFlag
		return nil
	case q.ConfirmPlan != "" || len(plan.changes) == 0:
		return nil
	case c.Ask == nil:
		c.printHash(plan)
		return errors.New("the plan is not confirmed; run this at a terminal, name its hash with --confirm-plan, or use --auto-confirm")
	}
	question := "Apply this to " + words.Count(len(plan.changes), "host")
	switch {
	case len(plan.changes) == 1:
		question = "Apply this to " + waves[0][0]
	case len(waves) > 1:
		question += ", " + text.Hosts(waves[0], false) + " first"
	}
	question += change.Despite(c.objections())
	edits, _ := c.edits(plan)
	ask := c.Ask
	if c.AskOrKeep != nil && q.Kind == change.Apply && change.HasEditsToKeep(edits) {
		ask = c.AskOrKeep
	}
	yes, err := ask(c.ctx, question+text.Removing(c.removals(plan))+text.Overwriting(edits))
	if err == nil && !yes {
		return errors.New("the plan was not confirmed")
	}
	c.confirmedBy = journal.ByYes
	return err
}

// steps are what a rollout does on each host. They record what happens in the host's outcome.
type steps struct {
	change func(*host)
	// judge follows each soak.
	judge func(*host)
}

// rollOut has the plan confirmed, finishes earlier rollouts, and then changes in waves the hosts that have a part in the plan.
func (c *Controller) rollOut(plan *jointPlan, q change.Request, r Rollout, do steps) error {
	waves, err := c.prepare(plan, q, r)
	if err != nil {
		_ = c.finishRollout(plan, q.Kind) // the refusal decides the exit code
		return exit.With(drift.ExitRefused, fmt.Errorf("nothing was changed: %w", err))
	}
	planned := c.knownFailures()
	mayBegin := c.finishEarlier(q, r)
	if mayBegin {
		c.applyWithoutChanges(plan, q, r)
		c.undoWithoutChanges(q)
	}
	if mayBegin && len(plan.changes) > 0 {
		if err := c.identify(plan, q.Kind); err != nil {
			return err
		}
		if c.confirmedBy != journal.ByYes && !c.JSON { // the question has ended the plan
			fmt.Fprintln(c.Out)
		}
		c.runWaves(waves, plan, q, r, do)
	}
	c.shareRecords(planned)
	if len(c.hostsAt(uninvolved)) < len(c.hosts) {
		if !c.JSON {
			c.noteKept()
		}
		c.printSummary(plan, q)
	}
	err = c.finishRollout(plan, q.Kind)
	if c.ctx.Err() != nil {
		return fmt.Errorf("interrupted: each %s that has started continues; %s reports the results", q.Kind, c.command("", "check"))
	}
	return err
}

// prepare returns the waves of a plan, or why it must not begin.
func (c *Controller) prepare(plan *jointPlan, q change.Request, r Rollout) ([][]string, error) {
	labels := map[string]string{}
	for _, h := range c.hosts {
		labels[h.Name] = h.Labels["rollout"]
		if q.Rename && plan.changes[h.Name] == "" && h.planned.Plan != nil { // only an apply records the name
			plan.changes[h.Name] = h.planned.Plan.PlanHash
		}
	}
	c.setStages(plan)
	if err := c.admit(plan, q.Kind, r); err != nil {
		return nil, err
	}
	if q.Kind == change.Cleanup && !r.RetryFailed {
		if err := c.holdCleanup(); err != nil {
			return nil, err
		}
	}
	plan.soak = r.Soak
	if q.Kind == change.Apply {
		c.repeatFailedSoaks(plan)
		c.soakRecovered(plan)
	}

	hosts := waves.Rollout{Seed: plan.PlanHash, Sizes: r.Waves, Plans: plan.changes, Labels: labels}
	if q.Kind == change.Apply {
		hosts.Subjects = view.Subjects(plan.Changes)
	}
	divided, err := remote.Waves(hosts)
	if err != nil {
		return nil, err
	}
	divided = c.provingFirst(divided)
	return divided, c.confirmed(plan, q, divided)
}

func (c *Controller) runWaves(waves [][]string, plan *jointPlan, q change.Request, r Rollout, do steps) {
	c.begin(len(plan.changes), changeTimeout)
	defer c.Bar.Pause()
	failures := remote.Rollout{Waves: waves, Plans: plan.changes, Forks: c.Forks, MaxFailures: r.MaxFailures, Soak: plan.soak, Halted: &c.halted,
		Begin: func(i int) {
			if c.Verbose {
				c.atConsole(func() { c.Say("wave %d of %d: %s", i+1, len(waves), text.SomeNames(waves[i])) })
			}
		},
		Change: func(name string) bool {
			h := c.hostNamed(name)
			h.stage = started
			h.began = time.Now()
			do.change(h)
			c.tally.finished()
			succeeded := c.conclude(h, q.Kind)
			if plan.soak == 0 && succeeded && len(c.newsFor(h, nil)) == 0 {
				c.Transport.Release(&h.target)
			}
			return succeeded
		},
		Verify: func(name string) bool {
			h := c.hostNamed(name)
			unprinted := &remote.Reply{Run: h.reply.Run, Suspects: h.reply.Suspects, NothingToRestore: h.reply.NothingToRestore, Lost: h.reply.Lost}
			unprinted.Patch = h.reply.Patch
			unprinted.LeftDown = h.reply.LeftDown
			unprinted.Unrestored = h.reply.Unrestored
			unprinted.Problems = h.reply.Problems
			unprinted.DroppedAccess = h.reply.DroppedAccess
			h.outcome = outcome{stage: started, attempt: h.attempt, reply: unprinted}
			c.afterSoak(h, q, do.judge)
			return h.succeeded() || c.conclude(h, q.Kind)
		},
	}.Run(c.ctx)
	if failures == 0 && c.ctx.Err() == nil {
		for _, f := range c.awaited {
			c.remember(f.Waived())
		}
	}
}

// finishRollout is finish with the results of the hosts that have not started.
func (c *Controller) finishRollout(plan *jointPlan, kind change.Kind) error {
	for _, h := range slices.Concat(c.hostsAt(waiting), c.hostsAt(blocked)) {
		h.result = c.report(h, kind)
	}
	if c.hasFailures() {
		c.noteUnrevoked()
	}
	c.noteNewAccess()
	return c.finish(plan)
}
