package text

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// Options select what is shown besides the items.
type Options struct {
	// Failed marks an apply that failed although no item shows it, and Undoes the automatic undo of one.
	Failed, Undoes bool
	// PlanWasShown leaves the warnings of the plan out of a verdict.
	PlanWasShown bool
	// IsApply leaves out the notes about the roles that the plan does not change.
	IsApply bool
	// AccessProblems counts the dropped access that still works, which has no items.
	AccessProblems int
	// Places, unless nil, adds to each error where its resource is declared.
	Places Places
	// Command is the command line that applies the plan, without the hash. If it is empty, no command is shown.
	Command string
	// Keep is the command line that takes manual edits into the catalog. If it is empty, they are not counted.
	Keep string
	// Verbose adds the reason of every item, default values, the items that only wait for another one, and the resources that are in
	// sync.
	Verbose bool
	// Quiet shows only errors, changes that have not reached their service, and the summary.
	Quiet bool
	// InSync lists the resources without an item, for Verbose.
	InSync []drift.ResourceRef
	// Diff returns the changed lines of an item's content in the unified format, or a remark if there are none to show. It
	// may be nil.
	Diff func(drift.Item) (lines []string, remark string)
	// wholeChanges shows changes of several lines completely. hasLines is set while an item is written whose lines follow.
	wholeChanges, hasLines bool
	// Unseen is a hint that is shown below the items if some resources could not be observed.
	Unseen string
}

// WouldExecute reports whether an apply would execute an action for the item.
func WouldExecute(it drift.Item) bool {
	return it.Severity != drift.SeverityError && it.Blocked == "" && it.HeldBack == "" && it.Action.Verb != drift.Noop
}

// Plan returns the report of a check, or the plan of an apply, as text.
func (s Style) Plan(r *drift.Report, o Options) string {
	var b strings.Builder
	s.summary(&b, r, o.AccessProblems)
	if len(r.Items) > 0 && !o.Quiet {
		b.WriteString("\n")
	}
	s.interrupted(&b, r)
	shown, omitted := o.withoutUnrelatedNotes(r.Items, r.Items)
	if o.Quiet {
		shown = slices.DeleteFunc(slices.Clone(shown), func(it drift.Item) bool { return it.Severity != drift.SeverityError && !isWithoutEffect(it) })
	}
	o.wholeChanges = true
	s.items(&b, shown, o)
	b.WriteString(omitted)
	if o.Verbose {
		s.inSync(&b, o.InSync)
	}
	if o.Unseen != "" && slices.ContainsFunc(r.Items, func(it drift.Item) bool { return it.Reason.Code == "unobservable" }) {
		s.paragraph(&b, o.Unseen)
	}
	s.patchNotes(&b, r.Patch)
	if sentence := Overwrites(Edits(r.Items), "", o.Keep); sentence != "" && o.Keep != "" {
		b.WriteString(s.Advice(sentence))
	}
	if o.Quiet {
		return b.String()
	}
	deferred(&b, r)
	s.catalog(&b, r, o)
	if o.Verbose {
		for _, i := range r.Ignored {
			line := "ignored " + i.Resource + ": " + i.Reason
			if i.Until != "" {
				line += ", until " + i.Until
			}
			s.paragraph(&b, line)
		}
	}
	switch {
	case r.PlanHash == "" && r.NoPlanHash != "" && len(r.Items) > 0:
		s.paragraph(&b, r.NoPlanHash)
	case slices.ContainsFunc(r.Items, WouldExecute) && o.Command != "" && r.PlanHash != "":
		if s.Width == 0 { // for scripts; a person needs only the command
			fmt.Fprintf(&b, "%s %s\n", s.paint(dim, "plan "), r.PlanHash)
		}
		fmt.Fprintf(&b, "%s %s --confirm-plan %s\n", s.paint(dim, "apply"), o.Command, r.PlanHash)
	}
	return strings.TrimRight(b.String(), "\n") + "\n"
}

// catalog writes how old the catalog's checkout is. If o is verbose, it also writes the digests of the catalog and of the plugins.
func (s Style) catalog(b *strings.Builder, r *drift.Report, o Options) {
	if o.Verbose {
		line := "catalog " + r.Catalog.Digest
		if r.Catalog.Revision != "" {
			line += ", revision " + r.Catalog.Revision
		}
		s.paragraph(b, line)
		for _, p := range r.Plugins {
			s.paragraph(b, "plugin  "+p.Type+" "+p.Digest)
		}
	}
	if line := checkout(r.Catalog.Checkout, r.FinishedAt); line != "" {
		s.paragraph(b, line)
	}
}

// waiting counts the items that only wait for another one, by the id of that one.
func waiting(items []drift.Item) map[string]int {
	n := map[string]int{}
	for _, it := range items {
		if it.HeldBack != "" {
			n[it.HeldBack]++
		}
	}
	return n
}

func waitFor(n int) string {
	return words.Count(n, "resource") + map[bool]string{true: " waits", false: " wait"}[n == 1] + " for it (-v lists them)"
}

// fewAlike is how many resources with the same problem are listed one by one.
const fewAlike = 3

// obstacle returns why an item cannot be executed, and "" for other items.
func obstacle(it drift.Item) string {
	if it.Blocked == "" && it.Reason.Code == "unobservable" {
		return it.Reason.Text
	}
	return it.Blocked
}

// collapse leaves out items that have the same problem as an earlier one, if there are many. alike counts them by their problem.
func collapse(items []drift.Item) (kept []drift.Item, alike map[string]int) {
	alike = map[string]int{}
	for _, it := range items {
		alike[obstacle(it)]++
	}
	seen := map[string]bool{}
	for _, it := range items {
		why := obstacle(it)
		if why == "" || alike[why] <= fewAlike || !seen[why] {
			kept = append(kept, it)
		}
		seen[why] = true
	}
	return kept, alike
}

// items writes planned items, grouped by role in the order of apply. Of those that only wait for another one, it writes the number.
func (s Style) items(b *strings.Builder, items []drift.Item, o Options) {
	wait := waiting(items)
	var alike map[string]int
	if !o.Verbose {
		items = slices.DeleteFunc(slices.Clone(items), func(it drift.Item) bool { return it.HeldBack != "" })
		items, alike = collapse(items)
	}
	c := layout(items)
	role := ""
	told := map[string]bool{}
	for i, it := range items {
		if i == 0 || it.Role != role {
			s.heading(b, it.Role, i > 0)
			role = it.Role
		}
		var lines []string
		var remark string
		if o.Diff != nil {
			lines, remark = o.Diff(it)
		}
		o.hasLines = len(lines) > 0
		s.planned(b, it, c, "", o)
		s.wordsIfAny(b, dim, "", remark)
		s.diff(b, lines)
		if why := obstacle(it); why != "" && told[why] && !o.Verbose {
			s.words(b, dim, "", "the same problem as above")
			s.warnings(b, it.Resource, it.Warnings)
		} else {
			s.remarks(b, it, o.Verbose)
			told[why] = true
		}
		if it.Blocked != "" {
			s.place(b, it, o.Places)
		}
		if n := wait[it.Resource.ID]; n > 0 && !o.Verbose {
			s.words(b, dim, "", waitFor(n))
		}
		if why := obstacle(it); why != "" && alike[why] > fewAlike {
			s.words(b, dim, "", fmt.Sprintf("%d more resources have the same problem (-v lists them)", alike[why]-1))
		}
	}
	if len(items) > 0 {
		b.WriteString("\n")
	}
}

func (s Style) heading(b *strings.Builder, role string, gap bool) {
	if s.OmitsRoles {
		return
	}
	if gap {
		b.WriteString("\n")
	}
	b.WriteString(s.paint(bold, Clean(role)) + "\n")
}

func (s Style) inSync(b *strings.Builder, refs []drift.ResourceRef) {
	if len(refs) == 0 {
		return
	}
	b.WriteString(s.paint(bold, "in sync") + "\n")
	var c columns
	for _, r := range refs {
		c.typ = max(c.typ, len(r.Type))
	}
	for _, r := range refs {
		s.item(b, gDone, r, c, "", nil)
	}
	b.WriteString("\n")
}

func (s Style) interrupted(b *strings.Builder, r *drift.Report) {
	for _, i := range r.Interrupted {
		const text = "run %s was interrupted during %s of %s; the items below show the host as it is now"
		line := s.glyph(gError) + " " + Clean(fmt.Sprintf(text, i.RunID, i.Verb, i.Resource))
		fmt.Fprintln(b, strings.Join(wrap(line, s.Width), "\n"))
	}
	if len(r.Interrupted) > 0 {
		b.WriteString("\n")
	}
}

// paragraph writes a remark about the whole report.
func (s Style) paragraph(b *strings.Builder, text string) {
	for _, l := range wrap(Clean(text), s.Width) {
		b.WriteString(l + "\n")
	}
}

// summary writes the first line: the host, the numbers of changes, errors and warnings, and the time. What only waits for another
// item is counted apart.
func (s Style) summary(b *strings.Builder, r *drift.Report, accessProblems int) {
	took := ", " + Duration(r.FinishedAt.Sub(r.StartedAt))
	if n := len(r.Ignored); n > 0 {
		took = fmt.Sprintf(", %d ignored", n) + took
	}
	if n := len(r.Deferred); n > 0 {
		took = fmt.Sprintf(", %d deferred", n) + took
	}
	host := Clean(r.Host)
	switch {
	case accessProblems > 0:
	case r.Patch != nil && len(r.Items) == 0:
		b.WriteString(host + ": " + nothingPatched(r.Patch) + took + "\n")
		return
	case r.Stats.ResourcesChecked == 0 && len(r.Ignored)+len(r.Deferred) > 0:
		b.WriteString(host + ": nothing to check" + took + "\n")
		return
	case r.Stats.ResourcesChecked == 0:
		b.WriteString(host + ": nothing to check, because no resource is declared or selected\n")
		return
	case len(r.Items) == 0:
		b.WriteString(host + " is " + s.paint(green, "in sync") + ": " + words.Count(r.Stats.ResourcesChecked, "resource") + took + "\n")
		return
	}
	n, held := map[drift.Severity]int{}, 0
	inSync := r.Stats.InSync
	for _, it := range r.Items {
		if it.HeldBack != "" {
			held++
		} else if !isWarning(it) {
			n[it.Severity]++
		} else if !slices.Contains(unmadeChanges, it.Reason.Code) {
			inSync++
		}
	}
	var parts []string
	add := func(n int, t tint, text string) {
		if n > 0 {
			parts = append(parts, s.paint(t, text))
		}
	}
	add(n[drift.SeverityDrift], bold, words.Count(n[drift.SeverityDrift], "change"))
	add(n[drift.SeverityError], red, words.Count(n[drift.SeverityError], "error"))
	add(held, "", fmt.Sprintf("%d waiting", held))

	warnings := CountWarnings(r.Items...).plus(Warnings{Problems: accessProblems, Notes: n[drift.SeverityWarn]})
	if r.Patch == nil { // a patch has no items for earlier drift
		add(inSync, "", fmt.Sprintf("%d %s", inSync, warnings.unchanged()))
	}
	parts = append(parts, s.warningCounts(warnings)...)
	b.WriteString(host + ": " + strings.Join(parts, ", ") + took + "\n")
}

// shownInList is how many items List shows of a long list.
const shownInList = 12

// List returns a titled list in as few lines as possible, or "" if it is empty. It shortens a long list unless all is set.
func (s Style) List(title string, items []string, all bool) string {
	if len(items) == 0 {
		return ""
	}
	if more := len(items) - shownInList; more > 0 && !all {
		items = append(slices.Clone(items[:shownInList]), fmt.Sprintf("and %d more (-v lists them)", more))
	}
	var b strings.Builder
	s.words(&b, dim, title, strings.Join(items, ", "))
	return b.String()
}
