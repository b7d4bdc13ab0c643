package filediff

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/util/linediff"
)

// contextLines is how many unchanged lines stand on each side of a change.
const contextLines = 3

// Between returns the lines of a minimal unified diff. It hides nothing.
func Between(before, after []byte) []string {
	old := slices.Collect(strings.Lines(string(before)))
	edited := slices.Collect(strings.Lines(string(after)))
	hunks := linediff.Hunks(old, edited)

	lines := []string{}
	for len(hunks) > 0 {
		near := 1
		for near < len(hunks) && hunks[near].From-hunks[near-1].To < 2*contextLines {
			near++
		}
		lines = append(lines, section(old, edited, hunks[:near])...)
		hunks = hunks[near:]
	}
	return lines
}

// section returns the header and the lines of some hunks whose contexts overlap.
func section(old, edited []string, hunks []linediff.Hunk) []string {
	first := hunks[0]
	last := hunks[len(hunks)-1]
	before := min(contextLines, first.From)
	after := min(contextLines, len(old)-last.To)
	lines := []string{fmt.Sprintf("@@ -%s +%s @@",
		span(first.From-before, last.To+after), span(first.NewFrom-before, last.NewTo+after))}

	at := first.From - before
	for _, h := range hunks {
		lines = appendSigned(lines, " ", old[at:h.From])
		lines = appendSigned(lines, "-", old[h.From:h.To])
		lines = appendSigned(lines, "+", edited[h.NewFrom:h.NewTo])
		at = h.To
	}
	return appendSigned(lines, " ", old[at:at+after])
}

// span returns a range of lines as a header has it. An empty one names the line before it.
func span(from, to int) string { return fmt.Sprintf("%d,%d", min(from+1, to), to-from) }

func appendSigned(lines []string, sign string, text []string) []string {
	for _, line := range text {
		line, isEnded := strings.CutSuffix(line, "\n")
		lines = append(lines, sign+line)
		if !isEnded {
			lines = append(lines, `\ No newline at end of file`)
		}
	}
	return lines
}
