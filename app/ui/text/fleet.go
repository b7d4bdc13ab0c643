package text

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/util/words"
)

// counted are the states in the order in which the first line of gyrum fleet status has them.
var counted = []filter.State{filter.InSync, filter.Drift, filter.Error, filter.Silent, filter.New, filter.OldCatalog, filter.Paused}

// readable is how many hosts are listed although they need nobody.
const readable = 100

// Fleet returns what differs in a fleet, and its hosts. Of a large fleet, it lists only the hosts that need somebody, unless all is set.
func (s Style) Fleet(v *view.Fleet, all bool, now time.Time) string {
	var b strings.Builder
	if len(v.Hosts) == 0 && len(v.Pools) > 0 {
		return pools(v)
	}
	if v.Total == 0 {
		return "The hub knows no host yet: gyrum fleet publish gives it a catalog.\n"
	}
	if len(v.Hosts) == 0 {
		return fmt.Sprintf("No host matches, of %s.\n", words.Count(v.Total, "host"))
	}
	summary := s.countStates(v)
	if n := len(slices.DeleteFunc(slices.Clone(v.Hosts), func(h view.Host) bool { return h.Health != view.Degraded })); n > 0 {
		summary += fmt.Sprintf("; %d degraded", n)
	}
	if n := len(slices.DeleteFunc(slices.Clone(v.Hosts), func(h view.Host) bool { return h.Dropped == 0 })); n > 0 {
		summary += fmt.Sprintf("; %d with dropped resources", n)
	}
	fmt.Fprintf(&b, "%s: %s\n", s.Bold(words.Count(len(v.Hosts), "host")), summary)
	b.WriteString(releases(v, now) + pools(v) + fleetUpdates(v, now))
	if len(v.Changes) > 0 {
		b.WriteString("\n")
		b.WriteString(s.FleetPlan(v, false))
	}
	var rows []view.Host
	width := 0
	for _, h := range v.Hosts {
		if all || len(v.Hosts) <= readable || h.State != filter.InSync && h.State != filter.Drift || h.Health == view.Degraded || h.Pending {
			rows = append(rows, h)
			width = max(width, len(h.Name))
		}
	}
	if len(rows) > 0 {
		b.WriteString("\n")
	}
	for _, h := range rows {
		b.WriteString(s.fleetHost(&h, width, now))
	}
	if names := v.Outdated(); len(names) > 0 {
		if !all && len(names) > readable {
			names = append(names[:readable], fmt.Sprintf("and %d more (-v lists all)", len(names)-readable))
		}
		b.WriteString("\nRollouts leave out these hosts, whose gyrum is too old. Upgrade it with gyrum ssh patch or apt:\n")
		s.words(&b, "", "", strings.Join(names, ", "))
	}
	return b.String()
}

func (s Style) countStates(v *view.Fleet) string {
	var counts []string
	waiting := 0
	for _, h := range v.Hosts {
		if s.isPending(&h) {
			waiting++
		}
	}
	for _, state := range counted {
		n := v.States[state]
		if state == filter.InSync {
			n -= waiting
		}
		if n > 0 && state == filter.InSync && s.Idle != "" {
			counts = append(counts, fmt.Sprintf("%d with %s", n, s.Idle))
		} else if n > 0 {
			counts = append(counts, state.Count(n))
		}
	}
	if waiting > 0 {
		counts = append(counts, fmt.Sprintf("%d %s", waiting, outcome.PendingUntilBoot))
	}
	return strings.Join(counts, ", ")
}

// isPending reports whether only a pending mount keeps a host from being in sync.
func (s Style) isPending(h *view.Host) bool {
	return h.Pending && h.State == filter.InSync && s.Idle == ""
}

// marks are the signs and colours of states.
var marks = map[filter.State]glyph{
	filter.InSync: gDone, filter.Drift: gChange, filter.Error: gError, filter.Silent: {"?", "?", yellow}, filter.New: {"?", "?", dim}, filter.OldCatalog: gNote, filter.Paused: gNote,
}

func (s Style) fleetHost(h *view.Host, width int, now time.Time, more ...string) string {
	about := []string{h.State.Name()}
	if h.State == filter.InSync && s.Idle != "" {
		about[0] = s.Idle
	}
	if h.Differs > 0 && h.State != filter.Silent {
		about = append(about, words.Count(h.Differs, "difference"))
	}
	switch {
	case h.State == filter.Silent && h.Seen.IsZero():
		about = append(about, "no contact since it joined")
	case h.State == filter.Silent:
		about = append(about, "last heard "+ago(now, h.Seen))
	case !h.Since.IsZero():
		about = append(about, "since "+strings.TrimSuffix(ago(now, h.Since), " ago"))
	}
	if h.Stage != "" && !h.Behind && h.Digest != "" {
		about = append(about, "staged catalog "+Clean(shortCommit(h.Revision)))
	}
	mark := marks[h.State]
	if s.isPending(h) {
		mark, about[0] = gNote, outcome.PendingUntilBoot
	}
	if h.Health == view.Degraded && h.State == filter.InSync {
		mark = glyph{"!", "!", yellow}
	}
	if h.Gyrum != "" && h.State != filter.Silent && h.State != filter.New { // only a hub knows the version and the health
		about = append(about, Clean(cmp.Or(h.Health, "health unknown")))
	}
	about = slices.Concat(about, hostUpdates(h, now), more)
	line := fmt.Sprintf("  %s %s   %s\n", s.glyph(mark), pad(Clean(h.Name), width), strings.Join(about, ", "))
	var b strings.Builder
	s.wordsIfAny(&b, "", "", h.Note)
	if !strings.Contains(h.Note, h.Finding) {
		s.words(&b, "", "", h.Finding)
	}
	return line + b.String()
}

// FleetPlan returns a line for each thing that differs, with the number of hosts, and its lines with diffs.
func (s Style) FleetPlan(v *view.Fleet, diffs bool) string {
	return s.fleetPlan(v, diffs, "sudo gyrum check")
}

// fleetPlan is FleetPlan for changes whose plan a command prints on a host.
func (s Style) fleetPlan(v *view.Fleet, diffs bool, command string) string {
	var b strings.Builder
	items := make([]drift.Item, len(v.Changes))
	for i, c := range v.Changes {
		items[i] = drift.Item{Resource: c.Resource, Severity: c.Severity, Blocked: c.Blocked, Reason: c.Reason, Note: c.Note, Action: drift.Action{Verb: c.Verb}, Changes: c.Changes}
		if slices.ContainsFunc(c.Changes, func(x drift.Change) bool { return x.What == "restart" || x.What == "reload" }) {
			items[i].Action.Params = []byte(`{"restart":true}`) // for the symbol; the hub omits the parameters
		}
		if c.Reason.Code != "missing" {
			items[i].Observed = []byte("{}")
		}
	}
	columns := layout(items)
	for i, c := range v.Changes {
		if c.Severity == drift.SeverityWarn {
			continue
		}
		where := Hosts(c.Hosts, false)
		changes := slices.Clone(s.described(c.Resource, c.Changes))
		for i := range changes { // a host could add lines to the plan that others see
			changes[i] = drift.Change{What: words.OneLine(changes[i].What), From: words.OneLine(changes[i].From), To: words.OneLine(changes[i].To)}
		}
		if len(changes) == 0 {
			changes = []drift.Change{{What: cmp.Or(c.Blocked, c.Reason.Text)}}
		}
		s.item(&b, itemGlyph(items[i]), c.Resource, columns, "", append([]drift.Change{{What: where}}, changes...))
		s.origin(&b, c.Origin, false)
		if !diffs {
			continue
		}

		lines := c.Lines()
		if lines.Text != "" {
			s.diff(&b, strings.Split(strings.TrimRight(lines.Text, "\n"), "\n"))
		}
		s.wordsIfAny(&b, yellow, "", lines.Advice(command))
	}
	return b.String()
}

// Paused returns why some of these hosts change nothing now.
func (s Style) Paused(v *view.Fleet, hosts []string) string {
	var names []string
	why := ""
	for _, h := range v.Hosts {
		if h.Paused != "" && slices.Contains(hosts, h.Name) {
			names, why = append(names, h.Name), h.Paused
		}
	}
	if len(names) == 0 {
		return ""
	}
	if len(names) > 1 {
		why = names[len(names)-1] + ": " + why
	}
	return fmt.Sprintf("%s cannot change now (%s).\n", Clean(SomeNames(names)), Clean(words.OneLine(why)))
}

// ApprovalWarnings returns what an approver should know before signing the changes of a view.
func (s Style) ApprovalWarnings(v *view.Fleet) string {
	warnings := fleetEdits(v)
	if n := v.States[filter.Silent]; n > 0 {
		warnings += fmt.Sprintf("Not included: %s.\n", words.Count(n, "silent host"))
	}
	return warnings
}

// UnknownHosts returns a line for each cause that kept hosts out of a plan.
func UnknownHosts(v *view.Fleet) (lines []string) {
	byCause := map[string][]string{}
	for host, cause := range v.Unknown {
		byCause[cause] = append(byCause[cause], host)
	}
	for cause, hosts := range byCause {
		slices.Sort(hosts)
		lines = append(lines, Clean(words.OneLine(fmt.Sprintf("unknown on %s: %s: %s", words.Count(len(hosts), "host"), strings.Join(hosts[:min(len(hosts), 10)], ", "), cause))))
	}
	slices.Sort(lines)
	return lines
}

// Rollouts returns how far the approved changes are.
func (s Style) Rollouts(all []view.Rollout, now time.Time) string {
	var b strings.Builder
	for _, r := range all {
		open := r.Record.State == approval.Running || r.Record.State == approval.Waiting
		g := map[approval.State]glyph{approval.Done: gDone, approval.Stopped: gStop, approval.Running: gStart, approval.Waiting: gNote}[r.Record.State]
		if r.Failure() != nil {
			g = gError
		} else if r.Record.State == approval.Done && len(r.LeftOut) > 0 {
			g = gNote
		}
		soaking := ""
		if n := r.Unverified(); n > 0 && open {
			soaking = fmt.Sprintf(", %d soaking", n)
		} else if n > 0 {
			soaking = fmt.Sprintf(", %d not verified", n)
		}
		if len(r.LeftOut) > 0 {
			soaking += ", with omissions"
		}
		fmt.Fprintf(&b, "\n  %s %s   %s, %d of %s changed%s, %s\n", s.glyph(g), r.ID, r.Record.State, r.Changed(), words.Count(len(r.Progress), "host"), soaking, ago(now, r.Record.Since))
		s.wordsIfAny(&b, "", "", r.Text.Why)
		s.wordsIfAny(&b, "", "", r.Record.Note)
		for _, p := range r.Progress {
			if p.Result == approval.Failed || p.Result == approval.Refused {
				s.words(&b, red, p.Host, p.Why)
			}
		}
		if waits := HeldUp(&r); waits != "" {
			s.words(&b, "", "", waits)
		}
		for _, o := range r.LeftOut {
			s.words(&b, "", "", "left out "+Omission(o))
		}
		s.patchedHosts(&b, &r)
		s.restorations(&b, &r)
		if r.Record.State == approval.Waiting {
			s.words(&b, "", "", "another approver must sign: gyrum fleet approve "+r.ID)
		}
	}
	return b.String()
}

// Omission describes what a rollout leaves out.
func Omission(o view.Omission) string {
	if o.Resource == "" {
		return SomeNames(o.Hosts) + ": " + o.Why
	}
	return fmt.Sprintf("%s on %s: %s", o.Resource, SomeNames(o.Hosts), o.Why)
}

// FleetMarkdown returns what would change as Markdown, for a merge request.
func FleetMarkdown(v *view.Fleet, unknown []string) string {
	var b strings.Builder
	hosts := map[string]bool{}
	for _, c := range v.Changes {
		for _, h := range c.Hosts {
			hosts[h] = true
		}
	}
	switch {
	case len(v.Changes) == 0 && len(unknown) >= len(v.Hosts) && len(unknown) > 0:
		b.WriteString("**The changes are unknown.**\n")
	case len(v.Changes) == 0:
		fmt.Fprintf(&b, "**Nothing would change** on %s.\n", words.Count(len(v.Hosts)-len(unknown), "host"))
	default:
		fmt.Fprintf(&b, "**%s** would change, of %d.\n\n| Hosts | What | How |\n|---:|---|---|\n", words.Count(len(hosts), "host"), v.Total)
	}
	for _, c := range v.Changes {
		var how []string
		words, _ := splitCommands(c.Resource, c.Changes)
		for _, x := range words {
			if x.From != "" {
				x.From += " → "
			}
			how = append(how, strings.TrimSpace(x.What+" "+x.From+x.To))
		}
		where := fmt.Sprint(len(c.Hosts))
		if len(c.Hosts) <= 3 {
			where = strings.Join(c.Hosts, ", ")
		}
		fmt.Fprintf(&b, "| %s | %s | %s |\n", where, markdownCode(c.Resource.ID), markdownCode(cmp.Or(strings.Join(how, ", "), c.Reason.Text)))
	}
	if WritesFiles(v) {
		b.WriteString("\nThis omits the changed lines of files. `gyrum diff-catalog` shows those between two " +
			"catalogs, and `gyrum fleet plan` those of the published one.\n")
	}
	if len(unknown) > 0 {
		fmt.Fprintf(&b, "\nNot known: %s, %s.\n", words.Count(len(unknown), "host"), strings.Join(unknown[:min(len(unknown), 10)], ", "))
	}
	for _, line := range UnknownHosts(v) {
		fmt.Fprintf(&b, "- %s\n", markdownCode(line))
	}
	return b.String()
}

// WritesFiles reports whether a change of a view would write a file.
func WritesFiles(v *view.Fleet) bool {
	return slices.ContainsFunc(v.Changes, func(c view.Change) bool {
		return c.Verb == drift.Write && drift.TraitsOf(c.Resource.Type).OwnsA(drift.File)
	})
}

// markdownCode returns a text as code in a table of Markdown. It cannot end the cell or the code.
func markdownCode(text string) string {
	return "`" + strings.NewReplacer("`", "'", "|", "¦").Replace(Clean(text)) + "`"
}
