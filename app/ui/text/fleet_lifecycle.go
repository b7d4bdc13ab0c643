package text

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/words"
)

// UndoChanges groups the changes that several hosts describe in the same way.
func UndoChanges(plans map[string]*view.UndoPlan) *view.Fleet {
	v, index := &view.Fleet{}, map[string]int{}
	for _, host := range slices.Sorted(maps.Keys(plans)) {
		for _, c := range plans[host].Changes {
			c.Hosts = nil
			key := fmt.Sprintf("%#v", c)
			if _, known := index[key]; !known {
				index[key], v.Changes = len(v.Changes), append(v.Changes, c)
			}
			group := &v.Changes[index[key]]
			group.Hosts = append(group.Hosts, host)
		}
	}
	return v
}

// UndoPlans returns what hosts would do to undo a rollout, and what they cannot do.
func (s Style) UndoPlans(plans map[string]*view.UndoPlan) string {
	var b strings.Builder
	b.WriteString(s.fleetPlan(UndoChanges(plans), true, "sudo gyrum undo RUN"))
	section := func(title string, lines func(*view.UndoPlan) []string) {
		hosts := hostLines{}
		for _, host := range slices.Sorted(maps.Keys(plans)) {
			hosts.add(host, lines(plans[host])...)
		}
		if delete(hosts, ""); len(hosts) > 0 {
			fmt.Fprintf(&b, "\n%s\n", title)
		}
		for _, line := range slices.Sorted(maps.Keys(hosts)) {
			where := strings.Join(hosts[line], ", ")
			if len(hosts[line]) > 10 {
				where = words.Count(len(hosts[line]), "host")
			}
			fmt.Fprintf(&b, "  %s\n", Clean(words.OneLine(where+": "+line)))
		}
	}
	section("This cannot be undone:", func(p *view.UndoPlan) []string { return p.Lost })
	section("These have changed again since the rollout, and the undo reverts that too:", func(p *view.UndoPlan) []string {
		if len(p.Changes) == 0 {
			return nil
		}
		return p.Later
	})
	section("Not included:", func(p *view.UndoPlan) []string { return []string{p.Error} })
	return b.String()
}

// FileDiff returns the name of a file with the lines of a unified diff.
func (s Style) FileDiff(name string, lines []string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "  %s\n", s.Bold(Clean(name)))
	s.diff(&b, lines)
	return b.String()
}

// restorations says which hosts have undone a rollout, and how to undo a failed one on the others.
func (s Style) restorations(b *strings.Builder, r *view.Rollout) {
	done := 0
	for _, h := range r.Restored {
		switch h.State {
		case message.RestoreDone:
			if done++; len(r.Restored) <= 10 {
				s.words(b, "", h.Host, strings.TrimSpace("undone "+h.Why))
			}
		case message.RestoreRunning:
			s.words(b, "", h.Host, "undoing")
		default:
			s.words(b, red, h.Host, "not undone: "+h.Why)
		}
	}
	if len(r.Restored) > 10 {
		s.words(b, "", "", "undone on "+words.Count(done, "host"))
	}
	if r.CanUndo && r.Failure() != nil {
		s.words(b, "", "", "to restore the hosts: gyrum fleet undo "+r.ID)
	}
}

// releases lists the releases while one of them is staged.
func releases(v *view.Fleet, now time.Time) string {
	if !slices.ContainsFunc(v.Releases, func(r view.Release) bool { return r.Stage != "" }) {
		return ""
	}
	var b strings.Builder
	for _, r := range v.Releases {
		how := "published"
		if r.Stage != "" {
			how = "staged to " + r.Stage
		}
		fmt.Fprintln(&b, Clean(fmt.Sprintf("Catalog %s, %s %s: %s", shortCommit(r.Revision), how, ago(now, r.At), words.Count(r.Hosts, "host"))))
	}
	return b.String()
}

func shortCommit(revision string) string {
	commit := strings.TrimSuffix(revision, "+dirty")
	return cmp.Or(commit[:min(len(commit), 12)]+revision[len(commit):], "without a commit")
}

// pools says what new members of each pool get.
func pools(v *view.Fleet) string {
	var b strings.Builder
	for _, p := range v.Pools {
		state := "the published catalog"
		if p.Approval == "" {
			state = "nothing until gyrum fleet approve pool:" + p.Name
		} else if !p.Current {
			state = "the older catalog of approval " + p.Approval
		}
		fmt.Fprintln(&b, Clean(fmt.Sprintf("Pool %s: %s; new ones apply %s", p.Name, words.Count(p.Members, "member"), state)))
	}
	return b.String()
}
