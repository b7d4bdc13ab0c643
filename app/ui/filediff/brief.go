package filediff

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/util/linediff"
	"gyrum.ai/internal/util/words"
)

// This file shortens a diff, whose secrets are hidden already, to what a plan shows by default.

const (
	// briefLines is how many changed lines of a file a plan shows, and briefWidth how many
	// characters of each at most.
	briefLines = 10
	briefWidth = 200
	// around is how many characters of a long line stay at its start, and on each side of its change.
	around = 16
	// omitted stands for lines, or for a part of a line.
	omitted = "..."
)

// firstChanges returns the first lines of a unified diff that begin with one of some signs, with
// their context, and a last line that counts the other changed ones. A line is long above width.
func firstChanges(diff []string, signs string, width int) (lines []string) {
	count := map[byte]int{}
	for _, line := range diff {
		count[line[0]]++
	}

	// Added and removed lines get equal room.
	room := map[byte]int{}
	if strings.Contains(signs, "-") {
		room['-'] = min(count['-'], max(briefLines/2, briefLines-count['+']))
	}
	if strings.Contains(signs, "+") {
		room['+'] = min(count['+'], briefLines-room['-'])
	}
	rest := restOfChanges(count['+']-room['+'], count['-']-room['-'])

	// A missing line end matters only if it tells two lines apart.
	showsLineEnd := count['\\'] == 1 && count['-'] > 0
	shownUpTo := 0
	for start := 0; start < len(diff); start++ {
		end := start
		for end < len(diff) && strings.ContainsAny(diff[end][:1], `+-\`) {
			end++
		}
		changes := briefBlock(diff[start:end], room, showsLineEnd, width)
		if len(changes) > 0 {
			if len(lines) > 0 && start-1 > shownUpTo {
				lines = append(lines, omitted)
			}
			if start > shownUpTo {
				lines = append(lines, contextAt(diff, start-1, width)...)
			}
			lines = slices.Concat(lines, changes, contextAt(diff, end, width))
			shownUpTo = end + 1
		}
		start = end
	}

	if rest != "" {
		lines = append(lines, rest)
	}
	return lines
}

// briefBlock returns those of some adjacent changed lines for whose sign there is room, and uses it up.
func briefBlock(block []string, room map[byte]int, showsLineEnd bool, width int) (lines []string) {
	wasShown := false
	for _, line := range block {
		if line[0] == '\\' && wasShown && showsLineEnd {
			lines = append(lines, line)
		}
		wasShown = room[line[0]] > 0
		if wasShown {
			room[line[0]]--
			lines = append(lines, briefLine(line, block, width))
		}
	}
	return lines
}

// contextAt returns the beginning of a line of a diff, if there is an unchanged one at that index.
func contextAt(diff []string, i, width int) []string {
	if i == len(diff) || diff[i][0] != ' ' {
		return nil
	}
	return []string{"  " + withoutMiddle([]rune(diff[i][1:]), width-len(omitted), 0)}
}

// briefLine sets the sign of a changed line apart from its text. Of a long line, it leaves out
// most of what the other version in its block has too.
func briefLine(line string, block []string, width int) string {
	text := []rune(line[1:])
	if len(text) > width {
		from, to := changedPart(line, block)
		head := withoutMiddle(text[:from], around, around)
		text = []rune(head + string(text[from:to]) + withoutMiddle(text[to:], around, 0))
	}

	const end = 3 * around // the comment of an SSH key fits
	shown := line[:1] + " " + withoutMiddle(text, briefWidth-end-len(omitted), end)
	switch {
	case len(text) > briefWidth:
		return shown + " (--diff shows the rest)"
	case len(text) == 0:
		return line
	case strings.TrimRight(shown, " \t") != shown:
		return shown + "(ends in white space)"
	}
	return shown
}

// changedPart returns the characters in which the text of a line differs from the most similar
// line with the other sign. These are all, unless that line has half of them in common with it.
func changedPart(line string, block []string) (from, to int) {
	text := []rune(line[1:])
	to = len(text)
	for _, candidate := range block {
		if candidate[0] == line[0] || candidate[1:] == line[1:] {
			continue
		}

		before, after := linediff.CommonEnds(text, []rune(candidate[1:]))
		if len(text)-before-after < min(to-from, len(text)/2) {
			from = before
			to = len(text) - after
		}
	}
	return from, to
}

// withoutMiddle returns only the first and the last characters of a text, if that shortens it.
func withoutMiddle(text []rune, first, last int) string {
	if len(text) <= first+len(omitted)+last {
		return string(text)
	}
	return string(text[:first]) + omitted + string(text[len(text)-last:])
}

func restOfChanges(added, removed int) string {
	switch {
	case added > 0 && removed > 0:
		return fmt.Sprintf("(--diff also shows %d added and %s)", added, words.Count(removed, "removed line"))
	case added > 0:
		return "(--diff also shows " + words.Count(added, "added line") + ")"
	case removed > 0:
		return "(--diff also shows " + words.Count(removed, "removed line") + ")"
	}
	return ""
}
