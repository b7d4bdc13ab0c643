package text

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/words"
)

// hostLines has the hosts to which each line applies.
type hostLines map[string][]string

func (l hostLines) add(host string, lines ...string) {
	for _, line := range lines {
		l[line] = append(l[line], host)
	}
}

// section returns a title with the lines and their hosts, or "" if there are no lines.
func (l hostLines) section(s Style, title string) string {
	if len(l) == 0 {
		return ""
	}
	var b strings.Builder
	b.WriteString(s.Bold(title) + "\n")
	for _, line := range slices.Sorted(maps.Keys(l)) {
		b.WriteString(s.hanging(fmt.Sprintf("  %s   (%s)", Clean(words.OneLine(line)), someHosts(l[line]))) + "\n")
	}
	return b.String()
}

func someHosts(hosts []string) string { return Clean(words.OneLine(advice.Some(hosts, 5))) }

// PatchPlans returns what a patch would do on some hosts, with equal lines grouped.
func (s Style) PatchPlans(plans map[string]*view.PatchPlan) string {
	packages, resources, reboots, left, failed := hostLines{}, hostLines{}, hostLines{}, hostLines{}, hostLines{}
	kernels, notes := hostLines{}, hostLines{}
	var idle, held []string
	for _, host := range slices.Sorted(maps.Keys(plans)) {
		p := plans[host]
		if p.Error != "" {
			failed.add(host, p.Error)
			continue
		}
		for _, u := range p.Packages {
			if u.To == drift.NoVersion {
				kernels.add(host, u.Name)
				continue
			}
			if u.From != "" {
				u.From += " ->"
			}
			packages.add(host, u.Name+" "+u.From+" "+u.To)
		}
		resources.add(host, p.Resources...)
		for _, u := range p.HeldBack {
			left.add(host, heldBack(u))
		}
		notes.add(host, p.Notes...)
		for _, id := range p.Drifted {
			left.add(host, id+" differs from the catalog")
		}
		switch {
		case p.Reboot && p.RebootDue != "":
			reboots.add(host, "due now: "+p.RebootDue)
		case p.Reboot:
			reboots.add(host, "if due after the upgrade")
		case p.RebootDue != "":
			left.add(host, "a reboot is due, which needs --reboot")
		}
		if !p.Acts() && len(p.HeldBack) > 0 {
			held = append(held, host)
		} else if !p.Acts() {
			idle = append(idle, host)
		}
	}
	all := packages.section(s, "Install:") + kernels.section(s, "Remove old kernels:") +
		resources.section(s, "Restart or restore:") + reboots.section(s, "Reboot:") +
		left.section(s, "Left as it is:") + notes.section(s, "Notes:") + failed.section(s, "Not included:")
	if len(held) > 0 {
		all += s.Wrapped("All updates are held back on " + someHosts(held) + ".\n")
	}
	if len(idle) > 0 {
		all += s.Wrapped("Nothing to patch on " + someHosts(idle) + ".\n")
	}
	return all
}

// PatchTerms returns the limits of a patch.
func (s Style) PatchTerms(unavailable int, reboot bool, timeout time.Duration) string {
	reboots := "No host reboots."
	if reboot {
		reboots = fmt.Sprintf("Each reboots if that is due, and must be back within %s.", timeout)
	}
	return s.Wrapped(fmt.Sprintf("At most %s at a time. %s\n", words.Count(unavailable, "host"), reboots))
}

// fleetUpdates returns a line about the patch level of all hosts, or "" if none reports it.
func fleetUpdates(v *view.Fleet, now time.Time) string {
	if !slices.ContainsFunc(v.Hosts, func(h view.Host) bool { return h.Updates != nil }) {
		return ""
	}
	t := v.UpdateTotals()
	var parts []string
	if t.Unknown < len(v.Hosts) {
		parts = append(parts, fmt.Sprintf("pending on %s, security on %d", words.Count(t.Pending, "host"), t.Security))
	}
	if t.Unknown > 0 {
		parts = append(parts, "unknown on "+words.Count(t.Unknown, "host"))
	}
	if t.RebootDue > 0 {
		parts = append(parts, fmt.Sprint("reboot due on ", t.RebootDue))
	}
	if !t.OldestLists.IsZero() {
		parts = append(parts, "oldest lists fetched "+ago(now, t.OldestLists))
	}
	return "Updates: " + strings.Join(parts, ", ") + "\n"
}

// hostUpdates returns the parts of a host's line that describe its patch level.
func hostUpdates(h *view.Host, now time.Time) (parts []string) {
	u := h.Updates
	if u == nil && h.Gyrum == "" { // it has never reported to a hub
		return nil
	} else if u == nil {
		u = &drift.Updates{}
	}
	switch {
	case u.Pending == nil || u.Security == nil:
		parts = append(parts, "updates unknown")
	case *u.Pending == 0:
		parts = append(parts, "no updates")
	default:
		parts = append(parts, fmt.Sprintf("%s (%d security)", words.Count(*u.Pending, "update"), *u.Security))
	}
	if !u.ListsAt.IsZero() {
		parts = append(parts, "lists fetched "+ago(now, u.ListsAt))
	}
	if len(u.Notes) > 0 {
		parts = append(parts, words.Count(len(u.Notes), "note")+" on uncounted updates")
	}
	if u.RebootDue != "" {
		parts = append(parts, "reboot due")
	}
	return parts
}

// patchedHosts prints what the patched hosts of a rollout say besides their result.
func (s Style) patchedHosts(b *strings.Builder, r *view.Rollout) {
	notes := hostLines{}
	for _, p := range r.Progress {
		if p.Result == approval.Good && p.Why != "" {
			notes.add(p.Host, p.Why)
		} else if p.Down && !p.Result.Final() && !r.Record.Ended() {
			notes.add(p.Host, "down")
		}
	}
	for _, note := range slices.Sorted(maps.Keys(notes)) {
		s.words(b, "", "", someHosts(notes[note])+": "+note)
	}
}
