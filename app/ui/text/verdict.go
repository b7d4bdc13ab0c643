package text

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/words"
)

// Verdict returns the end of an apply as text: its Aftermath, what it has proved, and whether the host converged.
func (s Style) Verdict(executed, after *drift.Report, o Options) string {
	var b strings.Builder
	if slices.ContainsFunc(executed.Items, func(it drift.Item) bool { return !onlyWarns(it) }) {
		b.WriteString("\n")
	}
	b.WriteString(s.Aftermath(executed, after, o))

	problems := Warnings{Problems: CountWarnings(after.Items...).Problems + o.AccessProblems}
	verdict := s.paint(green, "converged")
	if problems.Problems > 0 {
		verdict = s.paint(red, "problems remain")
	}

	switch proofs := Proved(executed, after); {
	case o.Failed || !hasConverged(executed, after):
		verdict = s.paint(red, "not converged")
		hasPlace := func(id string) bool {
			return slices.ContainsFunc(executed.Items, func(it drift.Item) bool { return it.Resource.ID == id && hasFailed(it) })
		}
		for line := range strings.Lines(o.Places.Lines(slices.DeleteFunc(Suspects(executed, after), hasPlace))) {
			s.paragraph(&b, strings.TrimSpace(line))
		}
	case o.Undoes:
		verdict = s.paint(green, "undone")
	case len(proofs) > 0 && !o.Quiet:
		s.paragraph(&b, "proved: "+strings.Join(proofs, ", "))
	}

	counts := append(s.counts(executed, after, problems), s.warningCounts(problems)...)
	summary := fmt.Sprintf("%s: %s, host %s, %s", verdict, strings.Join(counts, ", "), Clean(after.Host),
		Duration(after.FinishedAt.Sub(executed.StartedAt)))
	b.WriteString(strings.Join(wrap(summary, s.Width), "\n") + "\n")
	b.WriteString(s.Epilogue(after))
	if line := checkout(after.Catalog.Checkout, after.FinishedAt); line != "" && !o.Quiet && !o.PlanWasShown {
		s.paragraph(&b, line)
	}
	return b.String()
}

// Aftermath returns what the results of an apply do not show: the resources that are still not as declared, those with warnings, and what
// else has broken.
func (s Style) Aftermath(executed, after *drift.Report, o Options) string {
	var b strings.Builder
	if !o.Verbose && !o.Quiet {
		s.heldBackByCause(&b, executed.Items)
	}
	s.unrevoked(&b, executed.Items)
	if differences(after) > 0 || after.Patch == nil || after.Patch.Images != nil { // a held-back image is a warning
		shown, omitted := o.withoutUnrelatedNotes(unreported(executed, after, o), executed.Items)
		s.remaining(&b, shown, Options{Verbose: o.Verbose})
		b.WriteString(omitted)
	}
	s.broken(&b, after)
	if !o.Quiet {
		deferred(&b, after)
	}
	return b.String()
}

// heldBackByCause prints one line for each failure that has held other resources back.
func (s Style) heldBackByCause(b *strings.Builder, items []drift.Item) {
	var causes []string
	held := map[string][]string{}
	for _, it := range items {
		if it.HeldBack == "" || slices.Contains(held[it.HeldBack], it.Resource.ID) {
			continue
		}
		if held[it.HeldBack] == nil {
			causes = append(causes, it.HeldBack)
		}
		held[it.HeldBack] = append(held[it.HeldBack], it.Resource.ID)
	}

	hasSeveralFailures := len(slices.DeleteFunc(slices.Clone(items), isNoCause)) > 1
	for _, cause := range causes {
		lead := "held back: "
		if hasSeveralFailures {
			lead = "held back by " + cause + ": "
		}
		s.paragraph(b, lead+advice.Some(held[cause], fewAlike))
	}
}

func isNoCause(it drift.Item) bool { return !hasFailed(it) || it.HeldBack != "" }

// Epilogue returns the notes about a patch, and about an upgrade of gyrum itself.
func (s Style) Epilogue(after *drift.Report) string {
	var b strings.Builder
	s.patchNotes(&b, after.Patch)
	if u := after.Upgraded; u != nil {
		fmt.Fprintf(&b, "finished by gyrum %s; the host now has gyrum %s\n", Clean(u.FinishedBy), Clean(u.Installed))
	}
	return b.String()
}

// unreported returns the items of the last check, without what the results or the plan have said about them.
func unreported(executed, after *drift.Report, o Options) (items []drift.Item) {
	last := map[string]drift.Item{}
	for _, it := range executed.Items {
		last[it.Resource.ID] = it
	}
	for _, it := range after.Items {
		earlier := last[it.Resource.ID]
		if o.PlanWasShown {
			it.Warnings = slices.DeleteFunc(slices.Clone(it.Warnings), func(w drift.Reason) bool { return hasWarned(earlier, w) })
		}
		if hasFailed(earlier) && shortNote(earlier) == shortNote(it) {
			it.Note = ""
		}
		if wasApplied(earlier) && it.Severity != drift.SeverityWarn {
			for _, line := range outputOf(earlier.Result.Output) { // a client may exit with 0 after a refusal
				it.Warnings = append(slices.Clip(it.Warnings), drift.Reason{Text: "its change printed: " + line.text})
			}
		}
		hasNews := len(it.Warnings) > 0
		switch {
		case o.Quiet && !isWithoutEffect(it), earlier.HeldBack != "":
			continue
		case it.Severity == drift.SeverityWarn:
			hasNews = hasNews || !o.PlanWasShown || !hasWarned(earlier, it.Reason)
		case hasFailed(earlier):
			hasNews = hasNews || it.Note != "" || !strings.Contains(cmp.Or(earlier.Blocked, earlier.Result.Error), obstacle(it))
		default:
			hasNews = true
		}
		if hasNews {
			items = append(items, it)
		}
	}
	return items
}

// hasWarned reports whether a planned item has had a warning. A note does not stand for the problem
// that it has predicted.
func hasWarned(it drift.Item, warning drift.Reason) bool {
	isSame := func(w drift.Reason) bool { return w.Text == warning.Text && w.Problem == warning.Problem }
	isReason := it.Severity == drift.SeverityWarn && isSame(it.Reason)
	return isReason || slices.ContainsFunc(it.Warnings, isSame)
}

// differences counts the resources of a check that are not as declared.
func differences(r *drift.Report) (n int) {
	for _, it := range r.Items {
		if it.Severity != drift.SeverityWarn {
			n++
		}
	}
	return n
}

func hasConverged(executed, after *drift.Report) bool {
	isWorse := after.Verdict != nil && after.Verdict.Fails
	isUnhealthy := after.Patch != nil && len(after.Patch.Unhealthy)+len(TroubledProjects(after.Patch)) > 0
	return !isWorse && !isUnhealthy && differences(after) == 0 && !slices.ContainsFunc(executed.Items, hasFailed)
}

// counts returns the numbers in the last line of an apply.
func (s Style) counts(executed, after *drift.Report, problems Warnings) (did []string) {
	const needless = drift.Status("already as declared")
	n := map[drift.Status]int{}
	for _, it := range executed.Items {
		switch {
		case wasNeedless(it):
			n[needless]++
		case it.Result != nil && !onlyWarns(it):
			n[it.Result.Status]++
		}
	}
	add := func(n int, what string) {
		if n > 0 {
			did = append(did, fmt.Sprintf("%d %s", n, what))
		}
	}
	for _, status := range []drift.Status{drift.Applied, drift.Failed, drift.Blocked, drift.Skipped, needless} {
		add(n[status], string(status))
	}
	if len(did) == 0 && after.Patch != nil {
		did = []string{nothingPatched(after.Patch)}
	} else if len(did) == 0 {
		resources := words.Count(after.Stats.ResourcesChecked-pendingMounts(after), "resource")
		did = []string{"nothing to do, " + resources + " " + problems.unchanged()}
	}
	add(pendingMounts(after), outcome.PendingUntilBoot)
	add(len(after.Deferred), "deferred")
	add(differences(after), "still not as declared")
	if n := len(after.Broken()); n > 0 && after.Verdict.Result == "worse" {
		did = append(did, s.paint(red, words.Count(n, "new problem")))
	}
	return did
}

// remaining lists the items of the check after an apply: first the differences, then the warnings.
func (s Style) remaining(b *strings.Builder, items []drift.Item, o Options) {
	var differences, warnings []drift.Item
	for _, it := range items {
		switch {
		case it.Severity != drift.SeverityWarn:
			differences = append(differences, it)
		case it.Action.Verb == drift.Noop || len(it.Warnings) > 0:
			warnings = append(warnings, it)
		}
	}
	if len(differences) > 0 {
		b.WriteString("still not as declared:\n")
		s.items(b, differences, o)
	}
	if len(warnings) > 0 {
		b.WriteString("warnings:\n")
		s.items(b, warnings, o)
	}
}

// broken lists what an apply has broken besides its resources, or why that is unknown.
func (s Style) broken(b *strings.Builder, after *drift.Report) {
	for i, f := range after.Broken() {
		if i == 0 && after.Verdict.Result == "worse" {
			b.WriteString("worse than before:\n")
		}
		next := advice.Command("doctor")
		if f.Kind == verdict.Probe { // a health command, since the items show the other probes
			next = advice.Command("doctor", "--run-probes")
		}
		b.WriteString(s.Finding(f.Text, f.Log, next))
	}
}

// pendingMounts counts the mounts of a report that only the next boot brings about.
func pendingMounts(r *drift.Report) (count int) {
	for _, it := range r.Items {
		if it.Reason.Code == outcome.MountPending {
			count++
		}
	}
	return count
}
