package reference

import (
	"slices"
	"strings"
	"unicode/utf8"

	"gyrum.ai/internal/util/lazy"
)

// Width is the number of columns of a help.
const Width = 80

var (
	// lead matches what precedes the text of a line: a bullet, a table's first column, or a margin.
	lead = lazy.Regexp(`^ +- |^ +\S.*?  +|^ *`)
	// shellWord matches a part of a command line that is not broken: a comment, or a word with its
	// flag.
	shellWord = lazy.Regexp(`#.*|(?:--[\w-]+ \b)?(?:"[^"]*"|'[^']*'|\S)+`)
)

// wrapDescription fills again each paragraph, list item and table row that has too long a line.
func wrapDescription(description string) string {
	description = strings.ReplaceAll(strings.TrimRight(description, "\n"), "\t", "  ")
	lines := strings.Split(description, "\n")

	var b strings.Builder
	for len(lines) > 0 {
		first := lead().FindString(lines[0])
		margin := blank(first)
		n := 1
		for lines[0] != "" && n < len(lines) && lines[n] != "" && lead().FindString(lines[n]) == margin {
			n++
		}

		text := strings.Join(lines[:n], "\n") + "\n"
		if slices.ContainsFunc(lines[:n], isTooLong) {
			text = fill(first, margin, "", strings.Fields(text[len(first):]))
		}
		b.WriteString(text)
		lines = lines[n:]
	}
	return b.String()
}

// wrapExamples breaks long command lines so that they can still be pasted into a shell.
func wrapExamples(examples string) string {
	var b strings.Builder
	for line := range strings.SplitSeq(examples, "\n") {
		if isTooLong(line) {
			margin := strings.TrimSuffix(line, strings.TrimLeft(line, " "))
			b.WriteString(fill(margin, "    ", ` \`, shellWord().FindAllString(line, -1)))
		} else {
			b.WriteString(line + "\n")
		}
	}
	return b.String()
}

// fill returns words as lines. The first begins with first, the others with margin, and all but
// the last end with continued.
func fill(first, margin, continued string, words []string) string {
	var b strings.Builder
	line := first
	for i, word := range words {
		switch {
		case i == 0:
			line += word
		case isTooLong(line + " " + word + continued):
			b.WriteString(line + continued + "\n")
			line = margin + word
		default:
			line += " " + word
		}
	}
	return b.String() + line + "\n"
}

func isTooLong(line string) bool { return utf8.RuneCountInString(line) > Width }

// blank returns as many spaces as a text has columns.
func blank(text string) string { return strings.Repeat(" ", utf8.RuneCountInString(text)) }
