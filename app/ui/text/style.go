// Package text formats reports, recorded runs and explanations as text for people:
//
//	fmt.Print(text.Style{Color: true}.Plan(report, text.Options{}))
//
// A plan has one aligned line for each change, remarks below it, and a summary. The functions return text and print nothing.
package text

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/lazy"
)

// Style has the abilities of the terminal or file that shows the text.
type Style struct {
	// Color allows ANSI colours.
	Color bool
	// ASCII replaces glyphs and arrows with plain characters, for terminals without UTF-8.
	ASCII bool
	// Width is the number of columns at which lines are wrapped; 0 does not wrap.
	Width int
	// ColourMark begins colour codes in place of the escape character, for output that goes through a terminal.Filter.
	ColourMark string
	// Log is set if no person may be reading. Text from the files of a host is then left out.
	Log bool
	// Idle replaces "in sync" for a plan that does not compare the whole catalog, such as "nothing to remove".
	Idle string
	// OmitsRoles is set for an undo or a cleanup, whose roles are gyrum's own and mean nothing to the reader.
	OmitsRoles bool
	// Commands adds the command lines of built-in types to results and to the plans of a hub.
	Commands bool
}

// tint is an ANSI SGR parameter.
type tint string

const (
	bold   tint = "1"
	dim    tint = "2"
	red    tint = "31"
	green  tint = "32"
	yellow tint = "33"
	blue   tint = "34"
)

func (s Style) paint(t tint, text string) string {
	if !s.Color || t == "" || text == "" {
		return text
	}
	escape := cmp.Or(s.ColourMark, "\x1b")
	return escape + "[" + string(t) + "m" + text + escape + "[0m"
}

// Bold returns text in bold, if the style allows colours.
func (s Style) Bold(text string) string { return s.paint(bold, text) }

// glyph is the first character of an item's line. It shows the kind of the change.
type glyph struct {
	sign, ascii string
	tint        tint
}

var (
	gAdd     = glyph{"+", "+", green}
	gChange  = glyph{"~", "~", yellow}
	gRemove  = glyph{"-", "-", red}
	gRestart = glyph{"↻", "@", yellow}
	gStart   = glyph{"▶", ">", green}
	gStop    = glyph{"■", "#", red}
	gError   = glyph{"!", "!", red}
	gNote    = glyph{"·", ".", dim}
	gDone    = glyph{"✓", "*", green}
	gFailed  = glyph{"✗", "x", red}
)

func (s Style) glyph(g glyph) string {
	if s.ASCII {
		return s.paint(g.tint, g.ascii)
	}
	return s.paint(g.tint, g.sign)
}

func (s Style) arrow() string {
	if s.ASCII {
		return "->"
	}
	return "→"
}

// Clean returns s in a form that is safe to print on one line of a terminal. It replaces control characters, bytes that are
// not UTF-8, and marks that change the writing direction with Go escapes.
func Clean(s string) string {
	var b strings.Builder
	for len(s) > 0 {
		r, n := utf8.DecodeRuneInString(s)
		switch {
		case r == utf8.RuneError && n == 1:
			fmt.Fprintf(&b, `\x%02x`, s[0])
		case strconv.IsPrint(r):
			b.WriteRune(r)
		default:
			q := strconv.QuoteRune(r)
			b.WriteString(q[1 : len(q)-1])
		}
		s = s[n:]
	}
	return b.String()
}

// Duration formats a duration: 0.12 s, 14.2 s, 3 min 05 s.
func Duration(d time.Duration) string {
	switch {
	case d < 0:
		return "0.00 s"
	case d < 10*time.Second:
		return fmt.Sprintf("%.2f s", d.Seconds())
	case d < time.Minute:
		return fmt.Sprintf("%.1f s", d.Seconds())
	}
	sec := int(d.Seconds())
	return fmt.Sprintf("%d min %02d s", sec/60, sec%60)
}

// colourCode matches what paint adds to a text.
var colourCode = lazy.Regexp(`\x1b\w*\[\d+m`)

// wrap breaks text at spaces into lines of up to width columns. A longer word gets a line of its own.
func wrap(text string, width int) []string {
	if width <= 0 {
		return []string{text}
	}
	var out []string
	line, used := "", 0
	for _, w := range strings.Fields(joinCommands(text)) {
		w = splitCommand(w)
		n := utf8.RuneCountInString(colourCode().ReplaceAllString(w, ""))
		if line != "" && used+1+n > width {
			out, line, used = append(out, line), "", 0
		}
		if line != "" {
			line, used = line+" ", used+1
		}
		line, used = line+w, used+n
	}
	return append(out, line)
}

// advisedCommand matches a command that a message recommends, up to the end of its clause.
var advisedCommand = lazy.Regexp(`((?:run:? |with )(?:sudo )?gyrum|` +
	`(?:sudo )?gyrum (?:adopt|apply|check|cleanup|confirm|explain|fleet|lint|patch|pin|plugin|role|secret|ssh|undo)|` +
	`(?:run:? |with |: )` +
	`(?:sudo|systemctl|journalctl|loginctl|docker|git|apt-get|dpkg|usermod|chown|chmod|ssh-keygen))` +
	` (?: \.+ |[^;,.\n]|[;,.]\S)+`)

// commandLead matches the words of such a match that precede the command.
var commandLead = lazy.Regexp(`^(?:run:? |with |: )`)

// joinCommands makes each recommended command one word, so that it can be copied from wrapped text. splitCommand restores its spaces.
func joinCommands(text string) string {
	return advisedCommand().ReplaceAllStringFunc(text, func(match string) string {
		lead := commandLead().FindString(match)
		return lead + strings.ReplaceAll(match[len(lead):], " ", "\x00")
	})
}

func splitCommand(text string) string { return strings.ReplaceAll(text, "\x00", " ") }

// SomeNames joins the beginning of a list.
func SomeNames(all []string) string { return advice.Some(all, 10) }
