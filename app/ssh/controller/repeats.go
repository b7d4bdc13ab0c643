package controller

import (
	"fmt"
	"maps"
	"slices"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

// This file has the rule for a change that has failed on a host, or is not yet proved there: that host goes first and must pass.

// causes returns the resources that the host's plan changes, without the restarts and commands that those trigger. These are the same
// for unrelated changes.
func (h *host) causes() []string {
	if h.planned.Plan == nil {
		return nil
	}
	isChanged := func(id string) bool { return h.planned.Changes[id] != "" }
	var ids []string
	for _, it := range h.planned.Plan.Items {
		isCause := it.Severity == drift.SeverityDrift && !slices.ContainsFunc(it.BecauseOf, isChanged)
		if isChanged(it.Resource.ID) && isCause {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// touches reports whether the host's plan changes a resource of an earlier rollout.
func (h *host) touches(f ledger.Failure) bool { return slices.ContainsFunc(h.causes(), f.Touches) }

// repeats reports whether the host's plan changes all resources of an earlier rollout.
func (h *host) repeats(f ledger.Failure) bool {
	left := maps.Clone(f.Changes)
	for _, id := range h.causes() {
		delete(left, id)
	}
	return len(f.Changes) > 0 && len(left) == 0
}

// orderProofs finds the hosts that go first. It returns an error if others would get a change for which one cannot give the proof.
func (c *Controller) orderProofs(retry bool) error {
	for _, f := range slices.Backward(c.knownFailures().Where(ledger.State.NeedsProof)) {
		h, further := c.hostNamed(f.Host), c.furtherHosts(f)
		if len(further) > 0 {
			c.awaited = append(c.awaited, f)
		}
		switch {
		case retry && len(further) > 0:
			c.Say("warning: %s", text.Clean(f.String()))
		case retry:
		case len(further) > 0:
			if obstacle := c.obstacleToProof(h, f); obstacle != "" {
				return fmt.Errorf("%s\nThis plan changes the same resources on %s, so %s must pass first, but it %s, or add --retry-failed",
					text.Clean(f.String()), text.SomeNames(namesOf(further)), f.Host, text.Clean(obstacle))
			}
			h.owes = append(h.owes, f)
			h.goesFirst = true
		case h != nil && f.State() == ledger.Failed:
			h.goesFirst = true
		}
	}
	return nil
}

// holdCleanup returns an error if a cleanup goes beyond a single host that has failed and not recovered. The failed change may replace
// what the cleanup removes, so each host would be left with neither. A host that cannot be reached holds nothing back.
func (c *Controller) holdCleanup() error {
	failed := c.knownFailures().Filter(func(f ledger.Failure) bool {
		h := c.hostNamed(f.Host)
		isGone := c.address(f.Host) == "" || (h != nil && h.lost)
		return f.State() == ledger.Failed && !isGone
	})
	hosts := c.hostsAt(waiting)
	isRepair := len(hosts) == 1 && len(failed.Of(hosts[0].Name)) > 0
	if len(failed) == 0 || len(hosts) == 0 || isRepair {
		return nil
	}
	f := failed[len(failed)-1]
	return fmt.Errorf("%s\nThis cleanup may remove what that change was to replace, so %s must recover first. Repair it, run %s && %s, or add --retry-failed",
		text.Clean(f.String()), f.Host, c.command(f.Host, "cleanup"), c.command(f.Host, "apply"))
}

// furtherHosts returns those on which the plan changes resources of an earlier rollout. It leaves out hosts that have a record about
// these resources themselves, whose repair must not wait for another's.
func (c *Controller) furtherHosts(f ledger.Failure) []*host {
	if c.address(f.Host) == "" { // a host that has left the catalog will prove nothing
		return nil
	}
	return slices.DeleteFunc(c.hostsAt(waiting), func(h *host) bool {
		hasFailedToo := slices.ContainsFunc(c.knownFailures().Of(h.Name).Where(ledger.State.IsUnwell), h.touches)
		return !h.touches(f) || h.Name == f.Host || hasFailedToo
	})
}

// obstacleToProof returns why a host cannot prove the change of a record, and what helps. It returns "" if it can. h is nil unless it
// is selected.
func (c *Controller) obstacleToProof(h *host, f ledger.Failure) string {
	differs := func(it drift.Item) bool { return it.Severity != drift.SeverityWarn && f.Touches(it.Resource.ID) }
	if h == nil {
		return "is not selected. Add it to the hosts"
	}
	awaitsLogin := f.State() == ledger.Begun || (f.State() == ledger.Soaking && h.planned.Unconfirmed.Run != "")
	switch {
	case h.lost:
		resources := text.SomeNames(slices.Sorted(maps.Keys(f.Changes)))
		return "cannot be reached. Repeat this when it is back, keep " + resources + " out of the plan (an apply has --skip)"
	case h.isBusy():
		return "is busy with another run. Repeat this when that has ended"
	case h.planned.Plan == nil:
		return "has no plan. Correct its errors"
	case h.stage == blocked:
		return "is blocked: " + h.planned.Paused + ". Repeat this afterwards"
	case h.stage == waiting:
		return ""
	case f.State() == ledger.Failed && !f.Unchanged:
		const remedy = "is still broken and has nothing to apply. Repair it, correct the catalog"
		if rollout := h.safeUndo(f.Rollout); rollout != "" {
			return remedy + ", run " + c.undoCommand(f.Host, rollout)
		}
		return remedy
	case f.State() == ledger.Failed || slices.ContainsFunc(h.planned.Plan.Items, differs):
		return "does not apply them. Correct the cause, or select these resources there"
	case awaitsLogin && !c.canConfirm(h):
		return "awaits a confirmation that this login cannot give. Run " + c.command(h.Name, "confirm")
	}
	return ""
}

// provingFirst returns the waves with one of its own, at the beginning, for each host that goes first.
func (c *Controller) provingFirst(waves [][]string) [][]string {
	var first, rest [][]string
	for _, wave := range waves {
		var others []string
		for _, name := range wave {
			if c.hostNamed(name).goesFirst {
				first = append(first, []string{name})
			} else {
				others = append(others, name)
			}
		}
		if len(others) > 0 || len(wave) == 0 {
			rest = append(rest, others)
		}
	}
	return append(first, rest...)
}

// checkRecovery follows a change that has succeeded. It fails a host that still has a failure for whose end others wait.
func (c *Controller) checkRecovery(h *host) {
	if len(h.reply.Ledger.Failures) == 0 { // the host has not examined itself
		return
	}
	h.unwell = c.knownFailures().Of(h.Name).Where(ledger.State.IsUnwell)
	isOwed := func(f ledger.Failure) bool { return slices.ContainsFunc(h.owes, f.IsCopyOf) }
	if slices.ContainsFunc(h.unwell, isOwed) {
		c.fail(h, notRecovered, nil)
	}
}

// hostsAt returns the selected hosts that are at a stage.
func (c *Controller) hostsAt(s stage) []*host {
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return h.stage != s })
}

// changing returns the hosts that have a part in a plan.
func (c *Controller) changing(plan *jointPlan) []*host {
	return slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool { return plan.changes[h.Name] == "" })
}

// hostNamed returns a selected host, or nil.
func (c *Controller) hostNamed(name string) *host {
	if i := slices.IndexFunc(c.hosts, func(h *host) bool { return h.Name == name }); i >= 0 {
		return c.hosts[i]
	}
	return nil
}

func namesOf(hosts []*host) []string {
	names := make([]string, len(hosts))
	for i, h := range hosts {
		names[i] = h.Name
	}
	return names
}
