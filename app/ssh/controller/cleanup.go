package controller

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

// Cleanup is like Apply for the removal of what the catalog no longer declares.
func (c *Controller) Cleanup(words string, q change.Request, r Rollout) error {
	q = q.WithSetting(c.catalog.Catalog)
	if err := c.selectHosts(words); err != nil {
		return err
	}
	call := func(h *host, r remote.Request) *remote.Reply {
		if err := c.attachTypes(h, &r); err != nil {
			return remote.Failure(err)
		}
		return c.call(h, r)
	}
	// Only the host knows the types in its journal, and it refuses to plan without their modules.
	callWithModules := func(h *host, r remote.Request) *remote.Reply {
		reply := call(h, r)
		if reply.Exit != drift.ExitError || h.lost || h.target.Types == nil {
			return reply
		}
		c.Transport.Release(&h.target)
		h.target.Types = nil
		return call(h, r)
	}

	c.Style.Idle = "nothing to remove"
	c.Style.OmitsRoles = true
	err := c.planAndReview(func(h *host) {
		planning := change.New(change.Cleanup)
		planning.DryRun = q.DryRun // so the host does not note that the user has reviewed what stays
		planning.Adopted = q.Adopted
		r := c.changeRequest(h, planning)
		r.Ledger.Position = true
		h.target.Types = h.appliedTypes()
		h.setPlan(c.callAndReview(h, r, callWithModules))
		c.protect(h, q)
	})
	if err != nil {
		return err
	}
	if err := c.checkAdopted(q.Adopted); err != nil {
		return err
	}
	if q.DryRun {
		plan := c.showPlan(q)
		c.printHash(plan)
		c.noteRollback(plan)
		return c.finish(plan)
	}
	return c.rollOut(c.showPlan(q), q, r, steps{change: func(h *host) {
		h.reply = call(h, c.job(h, q))
		c.logInAgain(h, q)
	}})
}

// checkAdopted returns an error if every selected host has rejected one of the ids. Otherwise, the
// hosts that have rejected one say so beside their plans.
func (c *Controller) checkAdopted(ids []string) error {
	for _, id := range ids {
		var reasons []string
		hostsWith := map[string][]string{}
		for _, h := range c.hosts {
			why := h.planned.Unmatched[id]
			hostsWith[why] = append(hostsWith[why], h.Name)
		}
		if len(c.hosts) == 0 || hostsWith[""] != nil {
			continue
		}

		for _, why := range slices.Sorted(maps.Keys(hostsWith)) {
			hosts := text.SomeNames(hostsWith[why])
			reasons = append(reasons, fmt.Sprintf("--adopted %s on %s: %s", id, hosts, text.Clean(why)))
		}
		return exit.Usage("%s", strings.Join(reasons, "\n"))
	}
	return nil
}

// attachTypes is attachFiles with all custom types, since the host may no longer declare a resource of the one that must remove it.
// A cleanup needs no secrets, but a host that checks itself records their digests with the new catalog.
func (c *Controller) attachTypes(h *host, r *remote.Request) error {
	attach := c.attachFiles
	if h.schedule.IsSet() {
		attach = c.attachCatalog
	}
	if err := attach(h, r); err != nil {
		return err
	}
	c.reading.Lock()
	defer c.reading.Unlock()
	files, err := c.catalog.RemovingTypes()
	maps.Copy(r.Files, files)
	return err
}
