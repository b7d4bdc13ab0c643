package text

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/words"
)

// ResultPrinter formats the results of an apply one by one, in aligned columns.
type ResultPrinter struct {
	// Places, unless nil, adds to each failure where its resource is declared.
	Places Places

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
	if hasFailed(it) {
		f.style.place(&b, it, f.Places)
	}
	return b.String()
}

// onlyWarns reports whether an executed item had no action. The verdict lists it among the warnings.
func onlyWarns(it drift.Item) bool {
	return isWarning(it) && it.Result != nil && it.Result.Status == drift.Skipped
}

// wasNeedless reports whether earlier actions have made the action of an item unnecessary.
func wasNeedless(it drift.Item) bool {
	return it.Result != nil && it.Result.Status == drift.Skipped && it.Result.Error == outcome.Needless
}

// RepeatsPlan reports whether the result of an item adds nothing to its plan.
func RepeatsPlan(it drift.Item) bool {
	return (wasApplied(it) || wasNeedless(it)) && it.Pass <= 1 && it.Result.Note == ""
}

// isWithoutEffect reports whether an item has a problem, or warns that a change may not have reached
// its service. Even a quiet report shows that, because its summary would otherwise claim too much.
func isWithoutEffect(it drift.Item) bool {
	return slices.ContainsFunc(warningsOf(it), func(w drift.Reason) bool {
		return w.Problem || (isWarning(it) && w.Code == drift.MaybeNotLoaded)
	})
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
	s.item(b, g, it.Resource, c, took, s.forReader(it, line, false))
	s.commands(b, it)
	if e := errorOf(it); e != "" {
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
		for _, line := range outputOf(it.Result.Output) {
			b.WriteString(strings.Repeat(" ", indent) + s.paint(dim, line.stream+": ") + Clean(line.text) + "\n")
		}
	}
	s.wordsIfAny(b, yellow, "note", it.Result.Note)
	if it.Result.Status != drift.Applied {
		s.wordsIfAny(b, dim, "note", shortNote(it))
	}
}

// logPrefix matches the time, the level and the process with which nginx begins an error.
var logPrefix = lazy.Regexp(`\d{4}/\d\d/\d\d \d\d:\d\d:\d\d \[\w+\] \d+#\d+: `)

// errorOf returns the error of an executed item, without what only a log needs.
func errorOf(it drift.Item) string { return logPrefix().ReplaceAllString(it.Result.Error, "") }

// outputLines is how many of the last lines of an output are shown. The journal has more of them.
const outputLines = 10

// outputLine is a line that a command has printed.
type outputLine struct{ stream, text string }

// CommandOutput returns the lines of a failed command that an apply shows, as one text.
func CommandOutput(raw json.RawMessage) string {
	var lines []string
	for _, line := range outputOf(raw) {
		lines = append(lines, line.text)
	}
	return strings.Join(lines, "\n")
}

// outputOf returns the last lines that a failed command printed.
func outputOf(raw json.RawMessage) (lines []outputLine) {
	var printed struct{ Stdout, Stderr struct{ Head, Tail string } }
	if json.Unmarshal(raw, &printed) != nil {
		return nil
	}
	for _, stream := range [][2]string{{"stdout", printed.Stdout.Head + printed.Stdout.Tail}, {"stderr",
		printed.Stderr.Head + printed.Stderr.Tail}} {
		text := strings.TrimRight(stream[1], "\n")
		if text == "" {
			continue
		}
		ls := strings.Split(text, "\n")
		if omitted := len(ls) - outputLines - 1; omitted > 1 { // the first line often has the reason
			ls = append([]string{ls[0], "(" + words.Count(omitted, "line") + " left out)"}, ls[1+omitted:]...)
		}
		for _, l := range ls {
			lines = append(lines, outputLine{stream[0], strings.TrimRight(l, "\r")})
		}
	}
	return lines
}
