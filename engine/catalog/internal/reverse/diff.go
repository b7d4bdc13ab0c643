package reverse

import (
	"slices"
	"strings"
	"unicode"

	"gyrum.ai/internal/util/linediff"
)

// maxPairs limits the comparisons that pair the removed lines of a hunk with similar added ones. A larger hunk stays in one piece.
const maxPairs = 4 << 20

// lineHunks returns the replacements that turn one text into another. Each changes one line, or only adds or only removes lines.
func lineHunks(old, edited string) []replacement {
	var hunks []replacement
	for _, hunk := range differences(slices.Collect(strings.Lines(old)), slices.Collect(strings.Lines(edited))) {
		removed := slices.Collect(strings.Lines(old[hunk.from:hunk.to]))
		added := slices.Collect(strings.Lines(hunk.text))
		if len(removed) != len(added) && len(removed)*len(added) > maxPairs {
			hunks = append(hunks, hunk)
			continue
		}

		at := hunk.from
		take := func(removedLines, addedLines int) {
			size := len(strings.Join(removed[:removedLines], ""))
			if removedLines+addedLines > 0 {
				hunks = append(hunks, replacement{at, at + size, strings.Join(added[:addedLines], "")})
			}
			at, removed, added = at+size, removed[removedLines:], added[addedLines:]
		}
		for len(removed) > 0 && len(added) > 0 {
			if surplus := len(added) - len(removed); surplus >= 0 {
				take(0, mostSimilar(removed[0], added[:surplus+1]))
			} else {
				take(mostSimilar(added[0], removed[:1-surplus]), 0)
			}
			take(1, 1)
		}
		take(len(removed), len(added))
	}
	return hunks
}

// mostSimilar returns the index of the first candidate that shares the most bytes with a line at its beginning and end.
func mostSimilar(line string, candidates []string) int {
	best, most := 0, 0
	for i, candidate := range candidates {
		head, tail := linediff.CommonEnds([]byte(line), []byte(candidate))
		if head+tail > most {
			best, most = i, head+tail
		}
	}
	return best
}

// words splits a text into runs of letters and digits, and single other characters.
func words(text string) []string {
	var tokens []string
	start := 0
	inWord := false
	for i, r := range text {
		isLetter := unicode.IsLetter(r) || unicode.IsDigit(r)
		continuesWord := inWord && isLetter
		if i > start && !continuesWord {
			tokens = append(tokens, text[start:i])
			start = i
		}
		inWord = isLetter
	}
	if start < len(text) {
		tokens = append(tokens, text[start:])
	}
	return tokens
}

// differences returns the replacements between two sequences of tokens. Offsets count bytes.
func differences(a, b []string) []replacement {
	offsets := make([]int, len(a)+1)
	for i, token := range a {
		offsets[i+1] = offsets[i] + len(token)
	}
	var found []replacement
	for _, h := range linediff.Hunks(a, b) {
		found = append(found, replacement{offsets[h.From], offsets[h.To], strings.Join(b[h.NewFrom:h.NewTo], "")})
	}
	return found
}
