package controller

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/rollout/updated"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/tool"
)

// Undo is like Apply for the undo of one rollout, on the hosts that it has changed. q.Run is the ID of that rollout, or last for the
// newest one that was no undo. Unless onlyRollout is set, it can also be the ID of a run.
func (c *Controller) Undo(words string, q change.Request, r Rollout, onlyRollout bool) error {
	if err := c.selectHosts(words); err != nil {
		return err
	}
	c.Style.Idle = "nothing to restore"
	c.Style.OmitsRoles = true
	q = q.WithSetting(c.catalog.Catalog)
	q.Overrules = r.AllowRollback
	c.each(readTimeout, func(h *host) {
		c.planUndo(h, q, onlyRollout)
		c.protect(h, q)
	})
	if err := c.checkMachines(); err != nil {
		return err
	}
	target, err := c.chooseUndo(q, onlyRollout)
	err = cmp.Or(c.refuseOtherProjects(q, target, onlyRollout), err)
	if err != nil {
		c.dropPlans()
		_ = c.finish(nil) // the refusal decides the exit code
		return err
	}
	c.undone = []string{"--run", tool.ShellQuote(cmp.Or(target, q.Run))}
	if target != "" {
		c.keepOnly(target, onlyRollout)
		defer c.noteFirstAttempts(target)
		defer c.noteOtherRollouts(target)
	}

	plan := c.showPlan(q)
	if objections := c.objections(); len(objections) > 0 && !q.Overrules && !c.asks(q) {
		_ = c.finish(plan) // the refusal decides the exit code
		return change.Refusal(fmt.Sprintf("this undo would %s. To undo anyway, run %s",
			strings.Join(objections, " and "), c.repeatCommand(q, "--allow-rollback")))
	}
	return c.rollOut(plan, q, r, steps{change: func(h *host) {
		own := q
		own.Run = h.planned.Undoes
		if run := h.planned.Ledger.ToUndo; run != nil {
			own.Projects = run.Projects
		}
		h.reply = c.callUndo(h, c.job(h, own))
		c.logInAgain(h, q)
	}})
}

// planUndo asks a host which of its runs an ID stands for, and for the plan of its undo.
func (c *Controller) planUndo(h *host, asked change.Request, onlyRollout bool) {
	q := change.New(change.Undo)
	q.Run = asked.Run
	q.Projects = asked.Projects
	r := c.changeRequest(h, q)
	r.Ledger.FindUndo = true
	r.Ledger.OnlyRollout = onlyRollout
	r.Ledger.Position = true
	h.setPlan(c.callUndo(h, r))
	h.cannotUndo = len(h.planned.Lost) > 0 && len(h.planned.Changes) == 0
	h.planned.Lost = nil // its messages have that list

	if h.State == filter.InSync && h.hasIncompleteUndo() { // it has no action, but is not as before
		h.State = filter.Drift
	}
}

// hasIncompleteUndo reports whether an undo is done on the host, but leaves a file unrestored or
// the host unrepaired. That changes only the exit code.
func (h *host) hasIncompleteUndo() bool {
	if h.stage == started {
		return h.isUnrepaired() || h.reply.Unrestored != ""
	}
	return h.planned != nil && h.planned.Unrestored+h.planned.LeftDown != ""
}

// isUnrepaired reports whether an undo has run to its end, but leaves a service down, or the host
// with a failure of the resources that it has changed. That stops no other host.
func (h *host) isUnrepaired() bool {
	isUndo := h.planned != nil && h.planned.Undoes != ""
	if !isUndo || !h.succeeded() {
		return false
	}

	for _, f := range h.unwell {
		if f.Unchanged { // a refused change has broken nothing
			continue
		}
		for id := range h.planned.Changes {
			isSubject := func(found verdict.Finding) bool { return found.Resource == id || found.Subject == id }
			if f.Touches(id) || slices.ContainsFunc(f.Findings, isSubject) {
				return true
			}
		}
	}
	return h.reply.LeftDown != ""
}

// chooseUndo returns the identity of what the command undoes, or "" if the user has named a run.
func (c *Controller) chooseUndo(q change.Request, onlyRollout bool) (string, error) {
	id := q.Run
	var newest *host
	var unknown []string
	for _, h := range c.hosts {
		run := h.planned.Ledger.ToUndo
		switch {
		case run == nil && h.planned.Exit != drift.ExitOK:
			unknown = append(unknown, h.Name)
		case run == nil:
		case newest == nil || run.Identity() > newest.planned.Ledger.ToUndo.Identity():
			newest = h
		}
	}
	if newest == nil {
		return "", nothingToUndo(id, onlyRollout, len(unknown) > 0)
	}
	run := newest.planned.Ledger.ToUndo
	if id != "last" {
		return id, nil
	}
	if len(unknown) > 0 {
		return "", exit.With(drift.ExitError, fmt.Errorf("nothing was changed: the last rollout may have changed only %s, whose journal "+
			"cannot be read. To undo the newest rollout of the other hosts, run %s",
			text.SomeNames(unknown), c.commandToUndo(newest, q)))
	}
	if run.Rollout == "" && len(c.hosts) > 1 {
		return "", change.Refusal(fmt.Sprintf("the last change, on %s, belongs to no rollout. To undo it, run %s; %s lists the rollouts",
			newest.Name, c.commandToUndo(newest, q), c.command("", "history", "-v")))
	}
	return run.Identity(), nil
}

// nothingToUndo returns the error if no host has a run for an ID. It returns nil if the hosts' own errors say more.
func nothingToUndo(id string, onlyRollout, hostsHaveErrors bool) error {
	switch {
	case hostsHaveErrors:
		return nil
	case id == "last":
		return exit.With(drift.ExitError, errors.New("no apply has changed anything on these hosts, as far as their journals know"))
	case onlyRollout:
		return exit.With(drift.ExitError, fmt.Errorf("rollout %s has changed none of these hosts", id))
	}
	return nil
}

// keepOnly leaves only the plans that undo one rollout or run.
func (c *Controller) keepOnly(target string, onlyRollout bool) {
	isUndone := false
	for _, h := range c.hosts {
		run := h.planned.Ledger.ToUndo
		kept := &remote.Reply{Ledger: h.planned.Ledger}
		kept.Ledger.Objections = nil
		// A host that the rollout has not changed answers with an error if the ID could be that of a run too.
		isUnknown := h.lost || (onlyRollout && h.planned.Exit != drift.ExitOK)
		switch {
		case run == nil && isUnknown:
		case run == nil || run.Identity() != target:
			kept.Stderr = "not changed by " + target
			h.setPlan(kept)
		case run.UndoneBy != "" && h.planned.Exit == drift.ExitOK:
			kept.Unconfirmed = h.planned.Unconfirmed
			kept.Stderr = "already undone by " + run.UndoneBy
			h.setPlan(kept)
			isUndone = true
		}
		if run != nil && run.Rollout == target {
			c.undone = []string{"--rollout", target}
		}
	}
	hasPlan := func(h *host) bool { return h.planned.Plan != nil || h.planned.Exit != drift.ExitOK }
	if isUndone && !slices.ContainsFunc(c.hosts, hasPlan) {
		c.Say("%s is already undone. To undo an earlier rollout or the undo itself, pass its ID; %s lists them", text.Clean(target), c.command("", "history", "-v"))
	} else {
		c.Say("undoing %s", text.Clean(target))
	}
}

// noteFirstAttempts names the failed rollouts that an undone one has only repeated.
func (c *Controller) noteFirstAttempts(target string) {
	for _, h := range c.hosts {
		if run := h.runOf(target); run != nil && run.FirstAttempt != "" {
			c.Say("that rollout repeated a failed one, whose change stays on %s; to undo that too, run %s",
				h.Name, text.Clean(c.undoCommand(h.Name, run.FirstAttempt)))
		}
	}
}

// noteOtherRollouts names the hosts that have got the change of an undone rollout from another one.
func (c *Controller) noteOtherRollouts(target string) {
	var undone []ledger.Run
	for _, h := range c.hosts {
		if run := h.runOf(target); run != nil {
			undone = append(undone, *run)
		}
	}

	hosts := map[string][]string{}
	for _, h := range c.hosts {
		own := h.runOf(target)
		for id, source := range h.planned.Ledger.Sources {
			isSame := slices.ContainsFunc(undone, func(run ledger.Run) bool { return run.HasSameChange(id, source) })
			isUndone := own != nil && own.Changes[id].Rollout != ""
			if isSame && !isUndone && source.Rollout != "" && source.Rollout != target {
				hosts[source.Rollout] = append(hosts[source.Rollout], h.Name)
			}
		}
	}

	for _, rollout := range slices.Backward(slices.Sorted(maps.Keys(hosts))) {
		names := slices.Compact(hosts[rollout])
		c.Say("the same change stays on %s, from another rollout; to undo that too, run %s",
			listOfHosts(names), text.Clean(c.undoCommand(strings.Join(names, " "), rollout)))
	}
}

// runOf returns the host's run of the rollout that is to be undone, or nil.
func (h *host) runOf(target string) *ledger.Run {
	if run := h.planned.Ledger.ToUndo; run != nil && run.Identity() == target {
		return run
	}
	return nil
}

// objections returns those of all hosts against an undo.
func (c *Controller) objections() (all []string) {
	for _, h := range c.hosts {
		for _, objection := range h.planned.Ledger.Objections {
			all = append(all, text.Clean(objection))
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// dropPlans prints the errors of the hosts, and marks the others as refused.
func (c *Controller) dropPlans() {
	for _, h := range c.hosts {
		if h.planned.Plan == nil {
			c.printResult(h)
		} else {
			h.setPlan(&remote.Reply{Exit: drift.ExitRefused})
		}
	}
}

// commandToUndo returns the command that undoes the run which a host has offered, together with the rest of its rollout.
func (c *Controller) commandToUndo(h *host, q change.Request) string {
	run := h.planned.Ledger.ToUndo
	if run.Rollout == "" {
		return text.Clean(c.command(h.Name, "undo", append([]string{run.ID}, updated.Flags(q.Projects)...)...))
	}
	return text.Clean(c.undoCommand("", run.Rollout, q.Projects...))
}

// undoCommand returns the command that undoes a rollout on the hosts that some filters select. With
// projects, it takes back only their images.
func (c *Controller) undoCommand(filters, rollout string, projects ...string) string {
	return c.commandOn(filters, "undo", append([]string{"--rollout", rollout}, updated.Flags(projects)...)...)
}

// commandOn is command for filters that may exclude hosts.
func (c *Controller) commandOn(filters, name string, args ...string) string {
	if strings.HasPrefix(filters, "-- ") { // flags cannot follow the dashes
		return c.command("", name, args...) + " " + filters
	}
	return c.command(filters, name, args...)
}

// callUndo sends the catalog if it is usable, for its custom types. An undo must work without it too, and needs no secrets.
func (c *Controller) callUndo(h *host, r remote.Request) *remote.Reply {
	if err := c.attachTypes(h, &r); err != nil {
		r.Files, r.Sources = nil, nil
	}
	return c.call(h, r)
}
