package controller

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
)

// noteLeftovers names the dropped access that still works, and then prints one note on the resources that the catalog no longer declares.
func (c *Controller) noteLeftovers() {
	left := leftover.Report{AllStay: true}
	var hosts []string
	hostsWith := map[leftover.Access][]string{}
	for _, h := range c.hosts {
		hasLeftovers := len(h.planned.Dropped)+len(h.planned.DroppedAccess) > 0
		isBehind := hasLeftovers && c.hasLaterCatalog(h, "has more than this catalog declares, so run git pull")
		for _, access := range h.planned.DroppedAccess {
			if hostsWith[access] == nil {
				left.Access = append(left.Access, access)
			}
			hostsWith[access] = append(hostsWith[access], h.Name)
		}
		if len(h.planned.Dropped) > 0 && !isBehind {
			left.Dropped, hosts = append(left.Dropped, h.planned.Dropped...), append(hosts, h.Name)
			left.AllStay = left.AllStay && h.planned.AllStay
			left.HasAdopted = left.HasAdopted || h.planned.HasAdopted
		}
	}
	c.warnOfAccess(left.Access, hostsWith)
	if len(hosts) > 0 {
		slices.Sort(left.Dropped)
		left.Dropped = slices.Compact(left.Dropped)
		c.Say("%s", text.Dropped(left, text.Hosts(hosts, c.Verbose), c.commandFor(hosts, "cleanup"), c.Verbose))
	}
}

func (c *Controller) warnOfAccess(all []leftover.Access, hostsWith map[leftover.Access][]string) {
	var warnings []string
	for _, access := range all {
		if c.Quiet && !access.IsProblem() {
			continue
		}
		on := hostsWith[access]
		warnings = append(warnings, c.Style.StillWorks(access, strings.Join(on, ", "), func(name string) string { return c.commandFor(on, name) }))
	}
	for _, warning := range slices.Compact(warnings) { // a log does not tell the lines of one file apart
		fmt.Fprintln(c.Err, c.Style.Wrapped("gyrum: "+warning))
	}
}

// noteUnrevoked follows a failed rollout. It names the access that was to be pruned, and still works.
func (c *Controller) noteUnrevoked() {
	var all []leftover.Access
	hostsWith := map[leftover.Access][]string{}
	for _, h := range c.hosts {
		for _, access := range h.toRevoke {
			isGone := h.stage == started && h.reply.Run != "" && !slices.Contains(h.reply.DroppedAccess, access)
			if isGone || access.IsUnit {
				continue
			}

			access.IsUnverified = access.IsUnverified || slices.Contains([]fate{unknown, stillRunning}, h.fate())
			if hostsWith[access] == nil {
				all = append(all, access)
			}
			hostsWith[access] = append(hostsWith[access], h.Name)
		}
	}
	c.warnOfAccess(all, hostsWith)
}

// noteNewAccess follows a rollout. It names the problems that the plan did not have, such as the
// open session of a user whom the apply has deleted.
func (c *Controller) noteNewAccess() {
	var all []leftover.Access
	hostsWith := map[leftover.Access][]string{}
	for _, h := range c.hostsAt(started) {
		for _, access := range h.reply.DroppedAccess {
			wasNamed := slices.Contains(h.planned.DroppedAccess, access) || slices.Contains(h.toRevoke, access)
			if wasNamed || !access.IsProblem() {
				continue
			}

			if hostsWith[access] == nil {
				all = append(all, access)
			}
			hostsWith[access] = append(hostsWith[access], h.Name)
		}
	}
	c.warnOfAccess(all, hostsWith)
}

// omitPrunedAccess is for an apply, whose plan already shows the access that it ends.
func (h *host) omitPrunedAccess() {
	if h.planned.Plan == nil {
		return
	}
	h.planned.DroppedAccess = slices.DeleteFunc(h.planned.DroppedAccess, func(access leftover.Access) bool {
		prunes := func(it drift.Item) bool { return it.Pruned == access.ID && text.WouldExecute(it) }
		isEnded := access.EndedBy == leftover.Apply && slices.ContainsFunc(h.planned.Plan.Items, prunes)
		if isEnded && !slices.Contains(h.toRevoke, access) {
			h.toRevoke = append(h.toRevoke, access)
		}
		return isEnded
	})
}

// commandFor words a command for some of the selected hosts.
func (c *Controller) commandFor(hosts []string, name string) string {
	if len(hosts) == 1 {
		return c.command(hosts[0], name)
	}
	return strings.TrimSpace(c.command("", name) + " " + c.words)
}

// removals counts what a plan prunes on all hosts.
func (c *Controller) removals(p *jointPlan) (count int) {
	for _, h := range c.hosts {
		if p.changes[h.Name] != "" && h.planned.Plan != nil {
			count += text.Removals(h.planned.Plan.Items)
		}
	}
	return count
}

// askForRemovals returns a function that reports whether a term of a selection names something that a host would prune. Only the host knows
// that, so it checks the hosts on which a type or an id names nothing else. One that does not answer gets all its terms.
func (c *Controller) askForRemovals(terms []string) func(h *host, term string) bool {
	terms = slices.DeleteFunc(slices.Clone(terms), func(term string) bool {
		typ, _, _ := strings.Cut(term, ":")
		_, unknown := c.Modules.Info(typ)
		return unknown != nil
	})
	asked := slices.DeleteFunc(slices.Clone(c.hosts), func(h *host) bool {
		return !c.catalog.Prunes() || h.declared == nil || !slices.ContainsFunc(terms, func(term string) bool { return !h.declares(term) })
	})
	plans := make([]*drift.Report, len(asked))
	if len(asked) > 0 {
		c.begin(len(asked), readTimeout)
		defer c.Bar.Pause()
		remote.Each(asked, c.Forks, func(h *host) {
			defer c.tally.finished()
			h.target.Types = h.appliedTypes()
			plans[slices.Index(asked, h)] = c.callWithCatalog(h, c.request(h, "check")).Plan
		})
	}
	return func(h *host, term string) bool {
		i := slices.Index(asked, h)
		if i < 0 || !slices.Contains(terms, term) {
			return false
		}
		return plans[i] == nil || slices.ContainsFunc(plans[i].Items, func(it drift.Item) bool {
			typ, _, _ := strings.Cut(it.Pruned, ":")
			return it.Pruned != "" && slices.Contains([]string{it.Pruned, typ, it.Resource.ID, it.Resource.Type}, term)
		})
	}
}
