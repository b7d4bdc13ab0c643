package web

import (
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

// changesPage is the first page.
type changesPage struct {
	page
	Fleet *view.Fleet
	// Waiting counts the changes that nobody has approved, and First is one of them.
	Waiting int
	First   *view.Change
	// Rollouts are those that need attention, and Errors the first hosts that do.
	Rollouts []*rolloutPart
	Errors   []view.Host
	// Degraded has the first of the DegradedCount hosts with health problems.
	Degraded      []view.Host
	DegradedCount int
	Commit        commit
	Groups        []changeGroup
	Silent        []view.Host
	More          int // how many silent hosts are not shown
	// Back and Next are the addresses of the changes before and after.
	Back, Next string
}

// changeGroup is a part of what differs.
type changeGroup struct {
	Title   string
	Changes []changeRow
}

type changeRow struct {
	*view.Change
	// Then has the services that load the change.
	Then []string
	// Rollout is the approval that brings the change to all its hosts.
	Rollout string
	// FailedIn is the rollout in which the change has failed.
	FailedIn string
	// leftBehind is set if the change was not part of that rollout, but a result of its failure.
	leftBehind bool
}

func (s *Server) changesPage(r *http.Request, who *view.Session) (content, any, error) {
	f, err := filterOf(r)
	if err != nil {
		return nil, nil, err
	}
	now := time.Now()
	v := s.Fleet.View(f, now)
	p := &changesPage{page: page{Title: "Overview", Sentence: sentence(v)}, Fleet: v}
	p.Rollouts = s.currentRollouts(v, who)
	if slices.ContainsFunc(p.Rollouts, (*rolloutPart).Alarms) {
		p.Sentence = "A rollout has failed."
	}
	p.Commit = s.commit(r.Context(), v.Revision)
	explained := s.explainedHosts(p.Rollouts)
	for _, h := range v.Hosts {
		if h.Health == view.Degraded {
			p.DegradedCount++
		}
		switch { // each host is listed once
		case h.State == filter.Silent || h.State == filter.New:
			p.Silent = append(p.Silent, h)
		case h.State == filter.Error && explained[h.Name]:
		case h.State == filter.Error && len(p.Errors) < shownHosts:
			p.Errors = append(p.Errors, h)
		case h.Health == view.Degraded && len(p.Degraded) < perPage:
			p.Degraded = append(p.Degraded, h)
		}
	}
	p.More = max(0, len(p.Silent)-perPage)
	p.Silent = p.Silent[:len(p.Silent)-p.More]
	approved := s.Fleet.Approved(now)
	var rows []changeRow
	for i := range v.Changes {
		c := &v.Changes[i]
		if c.Severity == drift.SeverityWarn || v.Follows(c) {
			continue
		}
		row := changeRow{Change: c, Rollout: approved(c)}
		if i := slices.IndexFunc(p.Rollouts, func(ro *rolloutPart) bool { return ro.Includes(*c) }); i >= 0 && p.Rollouts[i].Failure() != nil {
			row.FailedIn = p.Rollouts[i].ID
		} else if ro := leftBy(p.Rollouts, c); ro != nil {
			row.FailedIn, row.leftBehind = ro.ID, true
		}
		if rows = append(rows, row); c.Digest != "" && row.Rollout == "" && row.FailedIn == "" {
			if p.Waiting++; p.First == nil {
				p.First = c
			}
		}
	}
	rows, p.Back, p.Next = part(r, rows)
	groups := []changeGroup{{Title: "Needs attention"}, {Title: "Left by a failed rollout"}, {Title: "Changed in the catalog"}, {Title: "Changed on the hosts"}}
	for _, c := range rows {
		for _, then := range v.Followers(c.Change) {
			c.Then = append(c.Then, follow(&then))
		}
		at := 2
		switch {
		case c.Digest == "":
			at = 0
		case c.leftBehind:
			at = 1
		case c.Cause == "host", drift.IsManualEdit(c.Origin):
			at = 3
		}
		groups[at].Changes = append(groups[at].Changes, c)
	}
	p.Groups = groups
	return p, v, nil
}

// currentRollouts returns the rollouts that need attention.
func (s *Server) currentRollouts(v *view.Fleet, who *view.Session) (current []*rolloutPart) {
	for _, ro := range s.Fleet.Current(v, time.Now()) {
		current = append(current, s.rollout(ro, who))
	}
	return current
}

// explainedHosts returns the hosts that some rollouts name as failed, and that have no other error.
func (s *Server) explainedHosts(rollouts []*rolloutPart) map[string]bool {
	explained := map[string]bool{}
	for _, ro := range rollouts {
		for _, t := range ro.Troubles {
			for _, host := range t.Shown() {
				explained[host] = explained[host] || t.Failed && s.Fleet.HasOnlyFailedIn(ro.ID, host, time.Now())
			}
		}
	}
	return explained
}

// Rows returns the changes as a table.
func (p *changesPage) Rows() [][]string {
	rows := [][]string{{"resource", "role", "what", "hosts", "since", "cause", "digest", "names"}}
	for i := range p.Fleet.Changes {
		c := &p.Fleet.Changes[i]
		rows = append(rows, []string{c.Resource.ID, c.Role, summary(c), strconv.Itoa(len(c.Hosts)), stamp(c.Since), string(c.Cause), c.Digest, strings.Join(c.Hosts, " ")})
	}
	return rows
}

// sentence returns the most important thing about a fleet.
func sentence(v *view.Fleet) string {
	s, degraded, awaitingBoot := v.States, 0, 0
	for i := range v.Hosts {
		if v.Hosts[i].Pending {
			awaitingBoot++
		}
		if v.Hosts[i].Health == view.Degraded {
			degraded++
		}
	}
	switch {
	case s[filter.Silent] > 0 && s[filter.Error] > 0:
		return fmt.Sprintf("%s not report, and %s.", do(s[filter.Silent], "host does", "hosts do"), do(s[filter.Error], "has an error", "have errors"))
	case s[filter.Silent] > 0:
		return do(s[filter.Silent], "host does", "hosts do") + " not report."
	case s[filter.Error] > 0:
		return do(s[filter.Error], "host has an error", "hosts have errors") + "."
	case degraded > 0:
		return do(degraded, "host is", "hosts are") + " degraded."
	case s[filter.Drift] > 0:
		return do(s[filter.Drift], "host differs", "hosts differ") + " from the catalog."
	case s[filter.OldCatalog] > 0:
		return do(s[filter.OldCatalog], "host has", "hosts have") + " not checked the newest catalog."
	case s[filter.New] == len(v.Hosts):
		return "No host has reported yet."
	case s[filter.New] > 0:
		return do(s[filter.New], "host has", "hosts have") + " not reported yet. All others are in sync."
	case awaitingBoot > 0:
		return do(awaitingBoot, "host has", "hosts have") + " a mount that is pending until the next boot."
	}
	return "All hosts are in sync."
}

func do(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}
