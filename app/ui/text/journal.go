package text

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

func timestamp(t time.Time) string { return t.UTC().Format("2006-01-02 15:04:05Z") }

// runResult returns the result of a run in a few words, with its glyph.
func (s Style) runResult(r journal.Summary) (glyph, string) {
	if r.Kind == "check" {
		if r.Items == 0 {
			return gDone, "in sync"
		}
		return gChange, words.Count(r.Items, "item")
	}
	did := fmt.Sprintf("%d of %s executed", r.Executed, words.Count(r.Items, "item"))
	if r.Items == 0 {
		did = "nothing to do"
	}
	if r.Interrupted > 0 {
		did = fmt.Sprintf("%d of %s begun, %d without a recorded result", r.Executed+r.Interrupted,
			words.Count(r.Items, "item"), r.Interrupted)
	}
	switch {
	case r.ExitCode == nil:
		return gError, "interrupted, " + did
	case *r.ExitCode == 0:
		return gDone, "converged, " + did
	case *r.ExitCode == 2:
		return gChange, "not converged, " + did
	}
	return gFailed, "errors, " + did
}

// confirmedBy returns who confirmed a run, and how.
func confirmedBy(c journal.Confirmer) string {
	if c.How == "" || c.How == journal.ByNothing { // there was nothing to confirm
		return ""
	}
	if c.People != "" { // on the host, a unit of root confirms what they have signed
		return Clean("approved by " + strings.Join(strings.Fields(c.People), " and ") + " in " + c.Approval)
	}
	how := map[string]string{journal.ByHash: "confirmed by hash", journal.ByYes: "confirmed at the terminal",
		journal.ByFlag: "confirmed by --auto-confirm"}[c.How]
	how = cmp.Or(how, "confirmed by "+c.How)
	who := c.User
	if c.SudoUser != "" {
		who = c.SudoUser + " as " + who
	}
	if c.Via != "" && c.Via != "terminal" {
		who += " (" + c.Via + ")"
	}
	return Clean(strings.TrimSpace(how + ", " + who + c.ClaimClause()))
}

// RunHead returns the header of a recorded run.
func (s Style) RunHead(r journal.Summary) string {
	var b strings.Builder
	took := ""
	if !r.FinishedAt.IsZero() {
		took = Duration(r.FinishedAt.Sub(r.StartedAt))
	}
	s.facts(&b, 5, [][2]string{{r.Kind, r.RunID}, {"host", Clean(r.Host)}, {"began", timestamp(r.StartedAt)}, {"took", took},
		{"plan", r.PlanHash}, {"by", confirmedBy(r.Confirmed)}, {"in", rolloutOf(r)}})
	b.WriteString("\n")
	return b.String()
}

func rolloutOf(r journal.Summary) string {
	if r.Rollout == "" {
		return ""
	}
	return "rollout " + Clean(r.Rollout)
}

// facts writes pairs of a name and a value, and leaves out empty values.
func (s Style) facts(b *strings.Builder, width int, rows [][2]string) {
	for _, row := range rows {
		if row[1] != "" {
			fmt.Fprintf(b, "%s %s\n", s.paint(dim, pad(row[0], width)), row[1])
		}
	}
}

// Run returns a recorded apply as text. Of the options, it uses only Diff.
func (s Style) Run(r journal.Summary, log *journal.Log, o Options) string {
	var b strings.Builder
	b.WriteString(s.RunHead(r))
	f := s.NewResultPrinter(log.Items)
	for _, it := range log.Items {
		b.WriteString(f.Item(it))
		s.recordedDiff(&b, it, o.Diff)
	}
	for _, i := range log.Interrupted {
		s.words(&b, red, "interrupted", fmt.Sprintf("during %s of %s; its result was not recorded", i.Verb, i.Resource))
	}
	if len(log.Items) > 0 {
		b.WriteString("\n")
	}
	if log.After != nil {
		s.remaining(&b, log.After.Items, Options{})
	}
	_, what := s.runResult(r)
	b.WriteString(what + "\n")
	return b.String()
}

// recordedDiff writes whether an action has overwritten a manual edit, and the lines that it has changed. diff may be nil.
func (s Style) recordedDiff(b *strings.Builder, it drift.Item, diff func(drift.Item) ([]string, string)) {
	if it.Result != nil && it.Result.Status != drift.Applied {
		return
	}
	if it.Result != nil && drift.IsManualEdit(it.Origin) {
		s.words(b, dim, "", "this overwrote a manual edit")
	}
	if diff != nil {
		lines, remark := diff(it)
		s.wordsIfAny(b, dim, "", remark)
		s.diff(b, lines)
	}
}

// Entry is one item of a recorded run, with everything that the journal has about it.
type Entry struct {
	Run   journal.Summary
	Index int
	Item  drift.Item
	// PlanHash is the hash of the executed plan. Plugin is the digest of the module that executed the action, or empty if
	// none did.
	PlanHash, Plugin string
	Effects          []journal.Effect
	// Diff is like Options.Diff.
	Diff func(drift.Item) (lines []string, remark string)
}

// Item returns an entry as text.
func (s Style) Item(e Entry) string {
	var b strings.Builder
	it, effects := e.Item, e.Effects
	s.facts(&b, 6, [][2]string{{"item", fmt.Sprintf("%s#%d", e.Run.RunID, e.Index)}, {"plan", e.PlanHash}, {"module", e.Plugin},
		{"by", confirmedBy(e.Run.Confirmed)}})
	b.WriteString(s.NewResultPrinter([]drift.Item{it}).Item(it))
	s.words(&b, dim, "reason", it.Reason.Text+" ("+it.Reason.Code+")")
	if it.Result != nil && it.Blocked == "" && it.Note != "" && it.Result.Status == drift.Applied {
		s.words(&b, dim, "note", it.Note)
	}
	s.warnings(&b, it.Resource, it.Warnings)
	s.recordedDiff(&b, it, e.Diff)
	s.record(&b, "declared", it.Declared)
	s.record(&b, "observed", it.Observed)
	if string(it.Observed) == "null" {
		fmt.Fprintf(&b, "\n%s\n  %s\n", s.paint(bold, "observed"), unobserved(it))
	}
	s.record(&b, "params", it.Action.Params)
	if it.Result != nil {
		s.record(&b, "output", it.Result.Output)
	}
	if len(effects) > 0 {
		fmt.Fprintf(&b, "\n%s\n", s.paint(bold, "effects"))
	}
	for _, e := range effects {
		line := fmt.Sprintf("%-6s  %s %s", e.Phase, e.Name, e.Target) + s.digests(e.Before, e.After)
		if e.Error != "" {
			line += "  " + e.Error
		}
		b.WriteString("  " + Clean(line) + "\n")
	}
	return b.String()
}

// unobserved returns the reason why an item has no observed record.
func unobserved(it drift.Item) string {
	switch {
	case it.Reason.Code == "unobservable" || it.Reason.Code == "plugin-failed":
		return "it could not be observed"
	case it.Action.Verb == drift.Run:
		return "the host does not show whether it has run"
	}
	return "it does not exist on the host"
}

// digests returns the digests of a file before and after an effect, or nothing if the effect has none.
func (s Style) digests(before, after string) string {
	if before == "" && after == "" {
		return ""
	}
	return "  " + shortDigest(before) + " " + s.arrow() + " " + shortDigest(after)
}

func shortDigest(d string) string {
	if d == "" {
		return "nothing"
	}
	kind, hex, ok := strings.Cut(d, ":")
	if !ok {
		return d
	}
	return kind + ":" + hex[:min(12, len(hex))]
}

// record writes a JSON record, with one field on each line.
func (s Style) record(b *strings.Builder, title string, raw json.RawMessage) {
	if len(raw) == 0 || string(raw) == "null" {
		return
	}
	out := bytes.NewBufferString("  ")
	if json.Indent(out, raw, "  ", "  ") != nil {
		return
	}
	fmt.Fprintf(b, "\n%s\n", s.paint(bold, title))
	for _, l := range strings.Split(out.String(), "\n") {
		b.WriteString(Clean(l) + "\n")
	}
}

// Event returns one record of the journal as a line of text.
func (s Style) Event(rec journal.Record) string {
	g, what := gNote, rec.Kind
	switch {
	case rec.Start != nil:
		what = "apply of host " + rec.Start.Host + " begins"
		if by := confirmedBy(rec.Start.Confirmed); by != "" {
			what += ", " + by
		}
	case rec.Plan != nil:
		what = fmt.Sprintf("pass %d: %s", rec.Plan.Pass, words.Count(len(rec.Plan.Items), "item"))
	case rec.Intent != nil:
		g, what = gStart, fmt.Sprintf("#%d %s %s", rec.Intent.Item, rec.Intent.Action.Verb, rec.Intent.Resource)
	case rec.Effect != nil:
		what = fmt.Sprintf("#%d %s %s %s", rec.Effect.Item, rec.Effect.Phase, rec.Effect.Name, rec.Effect.Target) +
			s.digests(rec.Effect.Before, rec.Effect.After)
		if rec.Effect.Error != "" {
			g, what = gFailed, what+": "+rec.Effect.Error
		}
	case rec.Outcome != nil:
		g = gDone
		if rec.Outcome.Result.Status != drift.Applied {
			g = gFailed
		}
		what = fmt.Sprintf("#%d %s %s", rec.Outcome.Item, rec.Outcome.Result.Status, rec.Outcome.Resource)
		if rec.Outcome.Result.Error != "" {
			what += ": " + rec.Outcome.Result.Error
		}
	case rec.Report != nil:
		what = "observed again: " + words.Count(len(rec.Report.Items), "item")
	case rec.End != nil:
		g, what = gDone, fmt.Sprintf("ends: %s executed, exit %d", words.Count(rec.End.Executed, "action"), rec.End.ExitCode)
		if rec.End.ExitCode != 0 {
			g = gFailed
		}
	}
	return fmt.Sprintf("%s %s  %s %s\n", s.paint(dim, timestamp(rec.Time)), rec.Run, s.glyph(g), Clean(what))
}
