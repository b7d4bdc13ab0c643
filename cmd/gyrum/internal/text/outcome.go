package text

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/catalog/findings"
	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/advice"
	"gyrum.ai/internal/pending"
)

// ResultPrinter formats the results of an apply one by one, in aligned columns.
type ResultPrinter struct {
	style Style
	cols  columns
	role  string
	pass  int
	begun bool
}

// NewResultPrinter returns a ResultPrinter. It computes the width of the columns from the planned items.
func (s Style) NewResultPrinter(planned []drift.Item) *ResultPrinter {
	return &ResultPrinter{style: s, cols: layout(planned)}
}

// Item returns the result of one item as text.
func (f *ResultPrinter) Item(it drift.Item) string {
	if onlyWarns(it) {
		return ""
	}
	var b strings.Builder
	if it.Pass > 1 && it.Pass != f.pass {
		fmt.Fprintf(&b, "\n%s\n", f.style.paint(dim, fmt.Sprintf("pass %d", it.Pass)))
		f.role = ""
	}
	if it.Role != f.role {
		f.style.heading(&b, it.Role, f.begun && it.Pass == f.pass)
	}
	f.role, f.pass, f.begun = it.Role, it.Pass, true
	f.style.result(&b, it, f.cols)
	return b.String()
}

// onlyWarns reports whether an executed item had no action. The verdict lists it among the warnings.
func onlyWarns(it drift.Item) bool {
	return it.Severity == drift.SeverityWarn && it.Action.Verb == drift.Noop && it.Result != nil && it.Result.Status == drift.Skipped
}

// isWithoutEffect reports whether an item warns that a change has not reached its service. Even a quiet report shows that, because its
// summary would otherwise claim too much.
func isWithoutEffect(it drift.Item) bool {
	isUnloaded := func(r drift.Reason) bool { return r.Code == "not-loaded" || r.Code == "not-compiled" }
	return it.Severity == drift.SeverityWarn && (isUnloaded(it.Reason) || slices.ContainsFunc(it.Warnings, isUnloaded))
}

func (s Style) result(b *strings.Builder, it drift.Item, c columns) {
	var line []drift.Change
	if it.Blocked == "" { // the plan does not show what will not be done either
		line, _ = changes(it, false, false)
	}
	if it.Result == nil {
		s.item(b, itemGlyph(it), it.Resource, c, "", line)
		s.remarks(b, it, false)
		return
	}
	took := Duration(time.Duration(it.Result.DurationMS) * time.Millisecond)
	g := gDone
	switch it.Result.Status {
	case drift.Failed:
		g = gFailed
	case drift.Blocked:
		g, took = gError, "blocked"
	case drift.Skipped:
		g, took = gNote, "skipped"
	}
	s.item(b, g, it.Resource, c, took, line)
	s.commands(b, it)
	if e := it.Result.Error; e != "" {
		t := dim
		if it.Result.Status == drift.Failed || it.Result.Status == drift.Blocked {
			t = red
		}
		s.words(b, t, string(it.Result.Status), e)
	}
	if it.Blocked != "" && it.Blocked != it.Result.Error {
		s.words(b, red, "blocked", it.Blocked)
	}
	if it.Result.Status == drift.Failed {
		s.output(b, it.Result.Output)
	}
	s.wordsIfAny(b, yellow, "note", it.Result.Note)
	if it.Result.Status != drift.Applied {
		s.wordsIfAny(b, dim, "note", shortNote(it))
	}
}

// outputLines is the number of lines that are shown of each output of a failed command. The journal has more of them.
const outputLines = 10

// output writes the last lines that a failed command printed.
func (s Style) output(b *strings.Builder, raw json.RawMessage) {
	var printed struct{ Stdout, Stderr struct{ Head, Tail string } }
	if json.Unmarshal(raw, &printed) != nil {
		return
	}
	for _, stream := range [][2]string{{"stdout", printed.Stdout.Head + printed.Stdout.Tail}, {"stderr",
		printed.Stderr.Head + printed.Stderr.Tail}} {
		text := strings.TrimRight(stream[1], "\n")
		if text == "" {
			continue
		}
		ls := strings.Split(text, "\n")
		if len(ls) > outputLines {
			ls = append([]string{"(" + findings.Count(len(ls)-outputLines, "line") + " before)"}, ls[len(ls)-outputLines:]...)
		}
		for _, l := range ls {
			b.WriteString(strings.Repeat(" ", indent) + s.paint(dim, stream[0]+": ") + Clean(strings.TrimRight(l, "\r")) + "\n")
		}
	}
}

// Verdict returns the end of an apply as text: the resources that are still not as declared or have warnings, and whether the host converged.
func (s Style) Verdict(executed, after *drift.Report, o Options) string {
	var b strings.Builder
	n := map[drift.Status]int{}
	heldBack, shownNotes := map[string]string{}, map[string]string{}
	for _, it := range executed.Items {
		heldBack[it.Resource.ID] = it.HeldBack
		if it.Result != nil && (it.Result.Status == drift.Failed || it.Result.Status == drift.Blocked) {
			shownNotes[it.Resource.ID] = shortNote(it)
		}
		if it.Result != nil && !onlyWarns(it) {
			n[it.Result.Status]++
		}
	}
	if slices.ContainsFunc(executed.Items, func(it drift.Item) bool { return !onlyWarns(it) }) {
		b.WriteString("\n")
	}
	left := 0
	for _, it := range after.Items {
		if it.Severity != drift.SeverityWarn {
			left++
		}
	}
	if left > 0 || after.Patch == nil {
		items := slices.DeleteFunc(slices.Clone(after.Items), func(it drift.Item) bool { return o.Quiet && !isWithoutEffect(it) })
		for i, it := range items {
			items[i].HeldBack = cmp.Or(it.HeldBack, heldBack[it.Resource.ID])
			if note, wasShown := shownNotes[it.Resource.ID]; wasShown && note == shortNote(it) {
				items[i].Note = ""
			}
		}
		s.remaining(&b, items, Options{Verbose: o.Verbose})
	}
	s.broken(&b, after)
	var did []string
	for _, st := range []drift.Status{drift.Applied, drift.Failed, drift.Blocked, drift.Skipped} {
		if n[st] > 0 {
			did = append(did, fmt.Sprintf("%d %s", n[st], st))
		}
	}
	if len(did) == 0 && after.Patch != nil {
		did = []string{nothingPatched(after.Patch)}
	} else if len(did) == 0 {
		did = []string{"nothing to do, " + findings.Count(after.Stats.ResourcesChecked-pendingMounts(after), "resource") + " in sync"}
	}
	if n := pendingMounts(after); n > 0 {
		did = append(did, fmt.Sprintf("%d %s", n, pending.State))
	}
	if n := len(after.Deferred); n > 0 {
		did = append(did, fmt.Sprintf("%d deferred", n))
	}
	if !o.Quiet {
		deferred(&b, after)
	}
	verdict := s.paint(green, "converged")
	if o.Failed || after.Verdict != nil && after.Verdict.Fails || left > 0 || n[drift.Failed]+n[drift.Blocked] > 0 || after.Patch != nil && len(after.Patch.Unhealthy) > 0 {
		verdict = s.paint(red, "not converged")
		if left > 0 {
			did = append(did, fmt.Sprintf("%d still not as declared", left))
		}
	}
	if n := len(after.Broken()); n > 0 && after.Verdict.Result == "worse" {
		did = append(did, s.paint(red, findings.Count(n, "new problem")))
	}
	fmt.Fprintf(&b, "%s: %s, host %s, %s\n", verdict, strings.Join(did, ", "), Clean(after.Host),
		Duration(after.FinishedAt.Sub(executed.StartedAt)))
	s.patchNotes(&b, after.Patch)
	if u := after.Upgraded; u != nil {
		fmt.Fprintf(&b, "finished by gyrum %s; the host now has gyrum %s\n", Clean(u.FinishedBy), Clean(u.Installed))
	}
	if line := checkout(after.Catalog.Checkout, after.FinishedAt); line != "" && !o.Quiet && !o.NoCheckout {
		s.paragraph(&b, line)
	}
	return b.String()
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
		b.WriteString(s.Finding(f.Text, f.Log, advice.Command("doctor")))
	}
}

// pendingMounts counts the mounts of a report that only the next boot brings about.
func pendingMounts(r *drift.Report) (count int) {
	for _, it := range r.Items {
		if it.Reason.Code == pending.Reason {
			count++
		}
	}
	return count
}
