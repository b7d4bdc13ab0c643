package text

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/util/words"
)

// Step is a change that several hosts share, with the item of each.
type Step struct {
	Hosts []string
	Items []drift.Item
	Diff  string
	// Places are those of the first host.
	Places Places
}

// Hosts names a few hosts, and counts more unless all is set.
func Hosts(names []string, all bool) string {
	if len(names) > fewAlike && !all {
		return words.Count(len(names), "host")
	}
	return strings.Join(names, ", ")
}

// SSHPlan returns a line for the hosts that have steps, the steps as in a local plan, and then what else there is to say about any host.
// Unlike a hub's plan it includes warnings, because an apply also runs the commands that are only warnings in a check.
// access counts the dropped access that still works, by host.
func (s Style) SSHPlan(v view.Fleet, steps []Step, access map[string]int, verbose, quiet bool) string {
	if len(v.Hosts) == 0 {
		return s.Fleet(&v, verbose, time.Time{})
	}
	var b strings.Builder
	shown := slices.DeleteFunc(slices.Clone(steps), func(step Step) bool { return quiet && !isWithoutEffect(step.Items[0]) })
	named := hostsOf(v.Hosts, shown)
	if len(named) > 0 {
		s.paragraph(&b, headline(named, shown, access, verbose))
		b.WriteString("\n")
	}
	s.steps(&b, shown, named, verbose)

	warnings, total := countWarnings(steps, access)
	isNamed := func(h view.Host) bool { return slices.Contains(named, h.Name) }
	rows := withoutProblemsOf(v.Hosts, shown)
	allDiffer := !slices.ContainsFunc(rows, func(h view.Host) bool { return !isNamed(h) || h.State != filter.Drift })
	if !allDiffer || quiet {
		if !quiet && len(named) > 0 { // the headline has counted them
			total.Notes = 0
		}
		summary := append([]string{s.countStates(&v)}, s.warningCounts(total)...)
		fmt.Fprintf(&b, "%s: %s\n", s.Bold(words.Count(len(v.Hosts), "host")), strings.Join(summary, ", "))
	}
	haveOneNote := !slices.ContainsFunc(rows, func(h view.Host) bool { return h.Note != rows[0].Note })
	if allDiffer && haveOneNote {
		for line := range strings.Lines(rows[0].Note) {
			s.paragraph(&b, strings.TrimSpace(line))
		}
	} else {
		rows = slices.DeleteFunc(rows, func(h view.Host) bool { return isNamed(h) && h.Note == "" && !quiet })
		s.hostRows(&b, rows, warnings, verbose)
	}
	return strings.ReplaceAll(strings.TrimRight(b.String(), "\n"), "\n\n\n", "\n\n") + "\n"
}

// hostsOf returns the names of the hosts that have a part in some steps.
func hostsOf(hosts []view.Host, steps []Step) (names []string) {
	hasStep := map[string]bool{}
	for _, step := range steps {
		for _, name := range step.Hosts {
			hasStep[name] = true
		}
	}
	for _, h := range hosts {
		if hasStep[h.Name] {
			names = append(names, h.Name)
		}
	}
	return names
}

// headline returns the first line of a plan, such as "web-1, web-2: 2 changes".
func headline(hosts []string, steps []Step, access map[string]int, verbose bool) string {
	var changes, errors, waiting int
	var warnings Warnings
	byHost, _ := countWarnings(steps, access)
	for _, name := range hosts {
		warnings.Problems += byHost[name].Problems
	}

	for _, step := range steps {
		it := step.Items[0]
		warnings.Notes += CountWarnings(it).Notes
		switch {
		case it.HeldBack != "":
			waiting++
		case it.Severity == drift.SeverityError:
			errors++
		case !isWarning(it):
			changes++
		}
	}
	var counts []string
	add := func(n int, text string) {
		if n > 0 {
			counts = append(counts, text)
		}
	}
	add(changes, words.Count(changes, "change"))
	add(errors, words.Count(errors, "error"))
	add(waiting, fmt.Sprintf("%d waiting", waiting))
	counts = append(counts, Style{}.warningCounts(warnings)...)
	names := SomeNames(hosts)
	if verbose {
		names = strings.Join(hosts, ", ")
	}
	return names + ": " + strings.Join(counts, ", ")
}

// withoutProblemsOf returns hosts without the notes that repeat why a step cannot be executed.
func withoutProblemsOf(hosts []view.Host, steps []Step) []view.Host {
	hosts = slices.Clone(hosts)
	byName := map[string]*view.Host{}
	for i := range hosts {
		byName[hosts[i].Name] = &hosts[i]
	}
	for _, step := range steps {
		for i, it := range step.Items {
			h := byName[step.Hosts[i]]
			h.Note = strings.TrimSpace(strings.TrimPrefix(h.Note, strings.TrimSpace(it.Resource.ID+": "+cmp.Or(it.Blocked, it.Reason.Text))))
		}
	}
	return hosts
}

// among returns the words for the hosts of a step, or "" if they are all those of the plan.
func among(hosts, all []string, verbose bool) string {
	others := len(all) - len(hosts)
	switch {
	case others == 0:
		return ""
	case len(hosts) > fewAlike && others <= fewAlike && !verbose:
		return "on all but " + strings.Join(slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(hosts, name) }), ", ")
	}
	return "on " + Hosts(hosts, verbose)
}

// countWarnings counts the warnings of some steps and the dropped access, for each host and for all.
func countWarnings(steps []Step, access map[string]int) (byHost map[string]Warnings, total Warnings) {
	byHost = map[string]Warnings{}
	for name, n := range access {
		byHost[name] = Warnings{Problems: n}
		total.Problems += n
	}

	for _, step := range steps {
		for i, it := range step.Items {
			n := CountWarnings(it)
			if isWarning(it) && it.Reason.Code == outcome.MountPending { // that one is a state
				n.Notes--
			}
			byHost[step.Hosts[i]] = byHost[step.Hosts[i]].plus(n)
			total = total.plus(n)
		}
	}
	return byHost, total
}

func (s Style) steps(b *strings.Builder, steps []Step, hosts []string, verbose bool) {
	waiting := map[string]int{}
	steps = slices.DeleteFunc(slices.Clone(steps), func(step Step) bool {
		if verbose || slices.ContainsFunc(step.Items, func(it drift.Item) bool { return it.HeldBack == "" }) {
			return false
		}
		waiting[step.Hosts[0]+" "+step.Items[0].HeldBack]++
		return true
	})
	items := make([]drift.Item, len(steps))
	for i, step := range steps {
		items[i] = step.Items[0]
	}
	c := layout(items)
	for i, step := range steps {
		it := step.common()
		if i == 0 || it.Role != items[i-1].Role {
			s.heading(b, it.Role, i > 0)
		}
		hasLines := strings.IndexAny(step.Diff, "+-@ ") == 0
		s.planned(b, it, c, among(step.Hosts, hosts, verbose), Options{Verbose: verbose, wholeChanges: true, hasLines: hasLines})
		if step.Diff != "" {
			s.diff(b, strings.Split(strings.TrimRight(step.Diff, "\n"), "\n"))
		}
		s.stepRemarks(b, step, verbose)
		if it.Blocked != "" {
			s.place(b, it, step.Places)
		}
		n := 0
		for _, host := range step.Hosts {
			n += waiting[host+" "+it.Resource.ID]
		}
		if n > 0 {
			s.words(b, dim, "", waitFor(n))
		}
	}
	if len(steps) > 0 {
		b.WriteString("\n")
	}
}

// common returns the item of the first host, without the old values that other hosts do not share.
func (step Step) common() drift.Item {
	it := step.Items[0]
	it.Changes = slices.Clone(it.Changes)
	for i, change := range it.Changes {
		if slices.ContainsFunc(step.Items, func(other drift.Item) bool { return i >= len(other.Changes) || other.Changes[i].From != change.From }) {
			it.Changes[i].From = "(varies)"
		}
	}
	return it
}

// stepRemarks writes each distinct remark once, and names its hosts unless it is true of all.
func (s Style) stepRemarks(b *strings.Builder, step Step, verbose bool) {
	var remarks []string
	hosts := map[string][]string{}
	for i, it := range step.Items {
		var remark strings.Builder
		if s.remarks(&remark, it, verbose); remark.Len() == 0 {
			continue
		}
		if hosts[remark.String()] == nil {
			remarks = append(remarks, remark.String())
		}
		hosts[remark.String()] = append(hosts[remark.String()], step.Hosts[i])
	}
	for i, remark := range remarks {
		if i == fewAlike && !verbose {
			s.words(b, dim, "", fmt.Sprintf("and %d more on other hosts (-v lists them)", len(remarks)-i))
			break
		}
		if len(hosts[remark]) < len(step.Hosts) {
			s.words(b, dim, "", "on "+Hosts(hosts[remark], verbose)+":")
		}
		b.WriteString(remark)
	}
}

// hostRows writes a row for each host. Unless all is set, hosts with the same note or many with the same row share one, and many in sync
// have none.
func (s Style) hostRows(b *strings.Builder, hosts []view.Host, warnings map[string]Warnings, all bool) {
	key := func(h view.Host) string { return fmt.Sprint(h.State, h.Differs, h.Pending, warnings[h.Name], h.Note) }
	alike := map[string][]string{}
	for _, h := range hosts {
		alike[key(h)] = append(alike[key(h)], h.Name)
	}
	var rows []view.Host
	var remarks [][]string
	width := 0
	for _, h := range hosts {
		remark := s.warningCounts(warnings[h.Name])
		if warnings[h.Name].Problems > 0 {
			h.Health = view.Degraded // for its sign
		}
		if names := alike[key(h)]; !all && (len(names) > fewAlike || h.Note != "") {
			if h.Name != names[0] || h.State == filter.InSync && h.Note == "" && !h.Pending && remark == nil {
				continue
			}
			h.Name = Hosts(names, false)
			if len(names) > fewAlike {
				h.Note = strings.TrimSpace(strings.Join(names, ", ") + "\n" + h.Note)
			}
		}
		rows, width = append(rows, h), max(width, len(h.Name))
		remarks = append(remarks, remark)
	}
	if len(rows) > 0 {
		b.WriteString("\n")
	}
	for i, h := range rows {
		b.WriteString(s.fleetHost(&h, width, time.Time{}, remarks[i]...))
	}
}
