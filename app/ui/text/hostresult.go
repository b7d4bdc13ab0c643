package text

import (
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
)

// HostResult is how a change over SSH has ended on one host.
type HostResult struct {
	Host      string
	Succeeded bool
	Took      time.Duration
	// Text has what was proved or what went wrong, and then the host's other messages. It may have several lines.
	Text string
}

// HostResult returns the host's line, with the rest of its text aligned below it, so that no host can speak for another. width is that of
// the longest name.
func (s Style) HostResult(r HostResult, width int) string {
	mark := gFailed
	head := pad(Clean(r.Host), width) + "   "
	if r.Succeeded {
		mark = gDone
		head += fmt.Sprintf("%6s   ", seconds(r.Took))
	}
	margin := 4 + utf8.RuneCountInString(head)
	text := strings.TrimSpace(r.Text)
	if isCramped := s.Width > 0 && margin > s.Width/3; isCramped {
		margin = indent
		text = "\n" + text
	}
	if s.Width > 0 {
		text = wrapLines(text, max(30, s.Width-margin))
	}
	first, rest, _ := strings.Cut(text, "\n")
	var b strings.Builder
	b.WriteString(strings.TrimRight("  "+s.glyph(mark)+" "+head+Clean(first), " ") + "\n")
	for line := range strings.Lines(rest) {
		if b.Len() > maxFromHost {
			return b.String() + strings.Repeat(" ", margin) + "(output truncated)\n"
		}
		line = strings.TrimRight(line, " \r\n")
		if line != "" {
			b.WriteString(strings.Repeat(" ", margin) + FileLine(line) + "\n")
		}
	}
	return b.String()
}

func seconds(d time.Duration) string {
	if d >= time.Minute {
		return Duration(d)
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}

// BriefResult returns what a person who has read the plan still has to know about an executed item, as the text of a HostResult.
// It has no empty line.
func BriefResult(it drift.Item) string {
	isReboot := it.Resource.ID == drift.RebootID && wasApplied(it) // the controller reports how it has ended
	if it.Result == nil || onlyWarns(it) || it.HeldBack != "" || wasNeedless(it) || isReboot {
		return ""
	}
	var lines []string
	id := Clean(it.Resource.ID)
	switch status := it.Result.Status; {
	case status == drift.Blocked && it.Severity == drift.SeverityError && it.Pass <= 1:
		lines = append(lines, id+" is blocked, as the plan says")
	case outcome.IsNotChanged(it.Result.Error):
		lines = append(lines, id+" was "+errorOf(it))
	case status != drift.Applied:
		lines = append(lines, fmt.Sprintf("%s %s: %s", id, status, errorOf(it)))
	case it.Pass > 1:
		lines = append(lines, fmt.Sprintf("%s needed another action, in pass %d", id, it.Pass))
	}
	if it.Result.Status == drift.Failed {
		for _, line := range outputOf(it.Result.Output) {
			lines = append(lines, line.stream+": "+line.text)
		}
	}
	if it.Result.Note != "" {
		lines = append(lines, "note on "+id+": "+it.Result.Note)
	}
	if len(lines) == 0 {
		return ""
	}
	return strings.Join(strings.FieldsFunc(strings.Join(lines, "\n"), func(r rune) bool { return r == '\n' }), "\n") + "\n"
}

// Ending returns the last lines of a change: a sentence, which may be empty, and the advice with its command, which is never wrapped.
func (s Style) Ending(sentence, advice, command string) string {
	var b strings.Builder
	last := ""
	if command != "" {
		last = advice + ": " + Clean(command)
	}
	joined := strings.TrimSpace(Clean(sentence) + " " + last)
	const usualWidth = 80
	if utf8.RuneCountInString(joined) <= usualWidth && (s.Width == 0 || s.Width >= usualWidth) {
		return joined + "\n"
	}
	if sentence != "" {
		s.paragraph(&b, sentence)
	}
	if s.Width > 0 && utf8.RuneCountInString(last) > s.Width {
		last = s.Wrapped(advice+":") + "\n" + Clean(command)
	}
	if last != "" {
		b.WriteString(last + "\n")
	}
	return b.String()
}

// Advice returns a sentence and a second one with a command, each on its own line if both exceed the terminal.
func (s Style) Advice(sentences string) string {
	if s.Width > 0 && utf8.RuneCountInString(sentences) > s.Width {
		sentences = strings.Replace(sentences, ". ", ".\n", 1)
	}
	return s.Wrapped(sentences) + "\n"
}

// The advice at the end of a change.
const (
	ToUndo   = "To undo"
	ToRepeat = "Once that is corrected, run"
)
