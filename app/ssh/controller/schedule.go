package controller

import (
	"slices"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ssh/rollback"
	"gyrum.ai/internal/drift"
)

// applyWithoutChanges applies the empty plan of each host that checks itself. Otherwise such a host would keep checking an earlier
// catalog, for example one that lacks a manual edit which has since been adopted. It does the same for a host that must record what
// it may prune later, whose status has other problems, or that is rolled back to this checkout.
func (c *Controller) applyWithoutChanges(plan *jointPlan, q change.Request, r Rollout) {
	if q.Kind != change.Apply {
		return
	}
	idle := slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool {
		isInSync := h.planned.Plan != nil && h.planned.Exit == drift.ExitOK && plan.changes[h.Name] == ""
		if !isInSync || h.planned.Paused != "" {
			return true
		}
		needsApply := h.schedule.IsSet() || h.planned.NeedsRecord
		if !needsApply && r.AllowRollback {
			_, needsApply = c.laterResource(h)
		}
		return !needsApply
	})
	idle = slices.DeleteFunc(idle, func(h *host) bool {
		consequence := "keeps checking its earlier catalog"
		if !h.schedule.IsSet() {
			consequence = "keeps its record of the earlier catalog"
		}
		return !r.AllowRollback && c.hasLaterCatalog(h, consequence)
	})
	if len(idle) == 0 {
		return
	}
	origin := rollback.OriginOf(c.Catalog, c.commit().ID)
	c.begin(len(idle), readTimeout)
	defer c.Bar.Pause()
	remote.Each(idle, c.Forks, func(h *host) {
		defer c.tally.finished()
		empty := q
		empty.ConfirmPlan, empty.AutoConfirm, empty.Origin = h.planned.Plan.PlanHash, false, origin
		empty.ConfirmWithin, empty.Rehearse = 0, false
		request := c.changeRequest(h, empty)
		request.Keep = false
		reply := c.callWithCatalog(h, request)
		if reply.Exit == drift.ExitOK {
			return
		}
		consequence := "the scheduled check may still use an earlier catalog: "
		if !h.schedule.IsSet() {
			consequence = "the host's records lack this catalog, so its status may be old, and a later apply may not prune: "
		}
		h.result = &remote.Reply{Exit: reply.Exit, Stderr: consequence + strings.TrimSpace(reply.Stderr)}
		c.printResult(h)
	})
}

// undoWithoutChanges executes the empty plan of an undo, as after a repair by hand. Otherwise the
// host would keep the rollout's catalog and its failure on record.
func (c *Controller) undoWithoutChanges(q change.Request) {
	onlyShowsPlan := !q.AutoConfirm && q.ConfirmPlan == "" && c.Ask == nil
	if q.Kind != change.Undo || onlyShowsPlan {
		return
	}

	for _, h := range c.hostsAt(uninvolved) {
		if h.planned.Plan == nil || h.planned.Exit != drift.ExitOK {
			continue
		}

		empty := change.New(change.Undo)
		empty.Run = h.planned.Undoes
		empty.ConfirmPlan = h.planned.Plan.PlanHash
		if run := h.planned.Ledger.ToUndo; run != nil {
			empty.Projects = run.Projects
		}
		reply := c.callUndo(h, c.changeRequest(h, empty))
		if reply.Exit != drift.ExitOK {
			h.result = reply
			c.printResult(h)
		}
	}
}
