package text

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
)

// resultWidth is the width of the column for results, such as 0.12 s or skipped.
const resultWidth = 7

// indent is the number of columns before the remarks below an item.
const indent = 6

// columns are the widths that align the lines of a report.
type columns struct{ typ, name int }

// widestName is the maximum width of the column for names. A longer name moves only the rest of its own line.
const widestName = 44

func layout(items []drift.Item) columns {
	var c columns
	for _, it := range items {
		c.typ = max(c.typ, utf8.RuneCountInString(it.Resource.Type))
		if n := utf8.RuneCountInString(name(it.Resource)); n <= widestName {
			c.name = max(c.name, n)
		}
	}
	return c
}

func pad(s string, width int) string {
	return s + strings.Repeat(" ", max(0, width-utf8.RuneCountInString(s)))
}

// item writes one line with glyph, type, name and changes. Wrapped changes are aligned with the first one. result has its own
// column before the changes; it is, for example, the duration of the action.
func (s Style) item(b *strings.Builder, g glyph, ref drift.ResourceRef, c columns, result string, changes []drift.Change) {
	label := name(ref)
	line := "  " + s.glyph(g) + " " + s.paint(dim, pad(Clean(ref.Type), c.typ)) + "  " + pad(label, c.name)
	at := 4 + max(c.typ, utf8.RuneCountInString(ref.Type)) + 2 + max(c.name, utf8.RuneCountInString(label))
	if result != "" {
		result = fmt.Sprintf("%*s", resultWidth, result)
		line += "   " + s.paint(dim, result)
		at += 3 + utf8.RuneCountInString(result)
	}
	if len(changes) == 0 {
		b.WriteString(strings.TrimRight(line, " ") + "\n")
		return
	}
	line, at = line+"   ", at+3
	start := at
	if s.Width > 0 && start > s.Width*2/3 {
		start = indent + 2
	}
	for i, change := range changes {
		x := s.cell(change)
		if i < len(changes)-1 {
			x.shown, x.width = x.shown+",", x.width+1
		}
		gap := min(i, 1) // a space separates changes
		if s.Width > 0 && at+gap+x.width > s.Width && (i > 0 || start != at) {
			b.WriteString(strings.TrimRight(line, " ") + "\n")
			line, at, gap = strings.Repeat(" ", start), start, 0
		}
		line += strings.Repeat(" ", gap) + x.shown
		at += gap + x.width
	}
	b.WriteString(line + "\n")
}

// cell is text with its width in columns. The text may contain colour codes.
type cell struct {
	shown string
	width int
}

func (s Style) cell(c drift.Change) cell {
	var shown []string
	width := 0
	add := func(t tint, text string) {
		if text != "" {
			width += utf8.RuneCountInString(text) + min(1, len(shown))
			shown = append(shown, s.paint(t, text))
		}
	}
	add("", c.What)
	if c.From != "" {
		add(dim, c.From)
		add(dim, s.arrow())
	}
	add("", c.To)
	return cell{strings.Join(shown, " "), width}
}

// words writes a paragraph below an item. lead is its coloured first word. Line breaks in the text are kept.
func (s Style) words(b *strings.Builder, t tint, lead, text string) {
	pre := strings.Repeat(" ", indent)
	width := 0
	if s.Width > 0 {
		width = max(20, s.Width-indent)
	}
	if lead != "" {
		lead += ": "
	}
	for i, l := range strings.Split(strings.TrimRight(text, "\n"), "\n") {
		if i == 0 {
			l = lead + l
		}
		for j, w := range wrap(Clean(l), width) {
			if i == 0 && j == 0 && strings.HasPrefix(w, lead) {
				w = s.paint(t, lead) + w[len(lead):]
			}
			b.WriteString(pre + w + "\n")
		}
	}
}

// wordsIfAny is like words, but writes nothing for an empty text.
func (s Style) wordsIfAny(b *strings.Builder, t tint, lead, text string) {
	if text != "" {
		s.words(b, t, lead, text)
	}
}

// planned writes the line of a planned item, and its long changes below it. hosts, unless empty, ends the line.
func (s Style) planned(b *strings.Builder, it drift.Item, c columns, hosts string, o Options) {
	line, beneath := changes(it, o.wholeChanges, o.Verbose)
	if it.Blocked != "" && !o.Verbose {
		line, beneath = nil, nil // nothing will be done
	}
	if !o.Verbose {
		line = s.forReader(it, line, o.hasLines)
	}
	if hosts != "" {
		line = append(line, drift.Change{What: hosts})
	}
	s.item(b, itemGlyph(it), it.Resource, c, "", line)
	for _, change := range beneath {
		s.longChange(b, change)
	}
}

// keptContent matches the copy from which an undo restores a private file.
var keptContent = lazy.Regexp(`^file:/.*/contents/[^/]+$`)

// forReader returns the changes of an item with words in place of digests, which it omits if the changed lines follow. In a log, a
// variable has only its declared value.
func (s Style) forReader(it drift.Item, changes []drift.Change, hasLines bool) (kept []drift.Change) {
	const shortDigest = 7
	hidesOld := s.Log && drift.TraitsOf(it.Resource.Type).Render == drift.RenderEnv
	for _, c := range changes {
		hasDigests := c.What == "content" && len(c.To) == shortDigest && strings.Trim(c.To, "0123456789abcdef") == ""
		listsAllSecrets := c.What == "content with secrets" && it.Reason.Code == "content-differs" // the lines have only those that change
		switch {
		case hasLines && (hasDigests || listsAllSecrets):
			continue
		case hasDigests:
			c = drift.Change{What: "new content"}
		case strings.HasPrefix(c.What, "content") && keptContent().MatchString(c.To):
			c = drift.Change{What: "earlier content"}
		case hidesOld && strings.HasPrefix(c.What, "~"):
			c.From = ""
		}
		kept = append(kept, c)
	}
	return kept
}

// remarks writes the lines below a planned item: the reason, why it is blocked, the note and the warnings. Most changes need no reason,
// because the line above shows what changes; with always, the reason is written for all items.
func (s Style) remarks(b *strings.Builder, it drift.Item, always bool) {
	showReason := always || it.Severity != drift.SeverityDrift || it.Action.Verb == drift.Noop || restarts(it) ||
		it.Reason.Code == "package-may-start" || it.Reason.Code == "package-may-bring"
	if it.Blocked != "" {
		showReason = always // the text of blocked is enough, because the change will not be made
	}
	if it.Reason.Problem {
		s.warnings(b, it.Resource, []drift.Reason{it.Reason})
	} else if showReason && it.Reason.Text != "" && it.Reason.Text != it.Blocked {
		s.words(b, dim, "", shortReason(it.Reason))
	}
	s.origin(b, it.Origin, always)
	s.wordsIfAny(b, red, "blocked", it.Blocked)
	note := it.Note
	if !always {
		note = shortNote(it)
	}
	s.wordsIfAny(b, dim, "note", note)
	s.warnings(b, it.Resource, it.Warnings)
}

// warnings writes the warnings below an item.
func (s Style) warnings(b *strings.Builder, of drift.ResourceRef, warnings []drift.Reason) {
	for _, w := range warnings {
		if w.Problem {
			s.words(b, red, "problem", w.Text)
			s.words(b, dim, "id", drift.ProblemID(w.Code, of.ID))
		} else {
			s.words(b, yellow, "note", w.Text)
		}
	}
}

// shortNote returns the note of an item without what earlier items bring, and with the first three of each long list, such as the
// hundred packages that one package needs.
func shortNote(it drift.Item) string {
	before, after, _ := strings.Cut(it.Note, it.Expected)
	parts := strings.Split(strings.Trim(before+after, "; "), "; ")
	for i, part := range parts {
		if list := strings.Split(part, ", "); len(list) > 5 {
			parts[i] = fmt.Sprintf("%s and %d more (-v lists them)", strings.Join(list[:3], ", "), len(list)-3)
		}
	}
	return strings.Join(parts, "; ")
}

// diff writes the changed lines of a file below an item, coloured by the first byte of each line.
func (s Style) diff(b *strings.Builder, lines []string) {
	colours := map[byte]tint{'+': green, '-': red, '@': blue, '\\': dim, '(': dim, '.': dim}
	for i, shown := range DiffLines(lines) {
		if colour, ok := colours[(lines[i] + " ")[0]]; ok {
			shown = s.paint(colour, shown)
		}
		b.WriteString(strings.Repeat(" ", indent) + shown + "\n")
	}
}

// shortReason returns the text of a reason, without a list of all packages that the plan installs earlier.
func shortReason(reason drift.Reason) string {
	if reason.Code == "package-may-bring" && strings.Contains(reason.Text, ", ") {
		return "a package of this plan may bring it"
	}
	return reason.Text
}
