package reverse

import (
	"slices"
	"strings"
	"unicode"
)

// maxTable limits the table of a comparison. Larger texts differ in one piece between their common beginning and end.
const maxTable = 4 << 20

// lineHunks returns the replacements that turn one text into another. Each changes one line, or only adds or only removes lines.
func lineHunks(old, edited string) []replacement {
	var hunks []replacement
	for _, hunk := range differences(slices.Collect(strings.Lines(old)), slices.Collect(strings.Lines(edited))) {
		removed := slices.Collect(strings.Lines(old[hunk.from:hunk.to]))
		added := slices.Collect(strings.Lines(hunk.text))
		if len(removed) != len(added) && len(removed)*len(added) > maxTable {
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
		head, tail := commonEnds([]byte(line), []byte(candidate))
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

// commonEnds returns how many elements two sequences share at their beginning, and how many of the others at their end.
func commonEnds[T comparable](a, b []T) (head, tail int) {
	shorter := min(len(a), len(b))
	for head < shorter && a[head] == b[head] {
		head++
	}
	for head+tail < shorter && a[len(a)-1-tail] == b[len(b)-1-tail] {
		tail++
	}
	return head, tail
}

// differences returns the replacements between two sequences of tokens that keep a longest common subsequence. Offsets count bytes.
func differences(a, b []string) []replacement {
	head, tail := commonEnds(a, b)
	at := len(strings.Join(a[:head], ""))
	a, b = a[head:len(a)-tail], b[head:len(b)-tail]
	if len(a)*len(b) > maxTable {
		return []replacement{{at, at + len(strings.Join(a, "")), strings.Join(b, "")}}
	}

	// common[i*width+j] is the length of the longest common subsequence of a[i:] and b[j:].
	width := len(b) + 1
	common := make([]int32, (len(a)+1)*width)
	for i := len(a) - 1; i >= 0; i-- {
		for j := len(b) - 1; j >= 0; j-- {
			common[i*width+j] = max(common[(i+1)*width+j], common[i*width+j+1])
			if a[i] == b[j] {
				common[i*width+j] = common[(i+1)*width+j+1] + 1
			}
		}
	}

	var found []replacement
	i, j := 0, 0
	isShared := func() bool { return i < len(a) && j < len(b) && a[i] == b[j] }
	for i < len(a) || j < len(b) {
		if isShared() {
			at += len(a[i])
			i++
			j++
			continue
		}
		from, firstAdded := at, j
		for (i < len(a) || j < len(b)) && !isShared() {
			removes := j == len(b) || i < len(a) && common[(i+1)*width+j] >= common[i*width+j+1]
			if removes {
				at += len(a[i])
				i++
			} else {
				j++
			}
		}
		found = append(found, replacement{from, at, strings.Join(b[firstAdded:j], "")})
	}
	return found
}
