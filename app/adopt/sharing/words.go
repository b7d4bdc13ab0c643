package sharing

import (
	"slices"
	"strings"
	"unicode/utf8"

	"gyrum.ai/internal/util/lazy"
)

const (
	// mostWords is the largest number of different words in a text that become values.
	mostWords = 8
	// longestText is the size of the largest text that gets placeholders, in bytes.
	longestText = 256 << 10
)

var (
	token = lazy.Regexp(`\w+(?:[.-]\w+)*`, `(?s:.)`)
	// phrase matches what can be a value without any escaping.
	phrase = lazy.Regexp(`^[\w/](?:[\w .,:/@-]*[\w/])?$`)
	key    = lazy.Regexp(`[A-Za-z][\w.-]*`)
	// syntax matches what a template or a field would not keep as it is.
	syntax = lazy.Regexp(`\{[{%]`, `\$\{(values?|host|each)[:.]`, `\x00`)
)

// part is a piece of a text that all hosts have: literal text, the host's name, or a value.
type part struct {
	text       string
	isHostName bool
	// words has what each host has in the place of a value, and key the first word of that line.
	words []string
	key   string
}

func (p part) isValue() bool { return p.words != nil }

// split returns the parts of a text that each host has in its own form, or nil if the forms differ
// in more than a few words.
func split(texts, hosts []string) (parts []part) {
	if allSame(texts) {
		return []part{{text: texts[0]}}
	}

	var lines [][]string
	for _, text := range texts {
		if len(text) > longestText || !utf8.ValidString(text) || syntax().MatchString(text) {
			return nil
		}
		lines = append(lines, strings.SplitAfter(text, "\n"))
	}
	if !haveSameLength(lines) {
		return nil
	}

	values := map[string]bool{}
	for i := range lines[0] {
		before := ""
		columns := align(column(lines, i))
		if columns == nil {
			return nil
		}

		for _, words := range columns {
			if !allSame(words) && (strings.HasSuffix(before, "$") || strings.HasSuffix(before, "{")) {
				return nil // it would become a part of the placeholder
			}

			next := partsOf(words, hosts, keyOf(before))
			if next[0].isValue() {
				values[strings.Join(words, "\n")] = true
			}
			parts, before = append(parts, next...), before+words[0]
		}
	}

	if len(values) > mostWords {
		return nil
	}
	return slices.DeleteFunc(parts, func(p part) bool { return p.text == "" && !p.isHostName && !p.isValue() })
}

// align divides the forms of one line into columns, in each of which the hosts have the same text
// or each a phrase. It returns nil if that is impossible.
func align(forms []string) (columns [][]string) {
	if allSame(forms) {
		return [][]string{forms}
	}

	var tokens [][]string
	for _, form := range forms {
		tokens = append(tokens, token().FindAllString(form, -1))
	}

	if haveSameLength(tokens) {
		for i := range tokens[0] {
			columns = append(columns, column(tokens, i))
		}
	} else {
		columns = aroundPhrase(tokens)
	}

	needsEscaping := func(word string) bool { return !phrase().MatchString(word) }
	isUnfit := func(words []string) bool { return !allSame(words) && slices.ContainsFunc(words, needsEscaping) }
	if slices.ContainsFunc(columns, isUnfit) {
		return nil
	}
	return columns
}

// aroundPhrase returns the common start of some lines, what differs, and their common end. It
// returns nil unless the start has the key of a setting.
func aroundPhrase(tokens [][]string) [][]string {
	shortest := len(slices.MinFunc(tokens, func(a, b []string) int { return len(a) - len(b) }))
	start := 0
	for start < shortest-1 && allSame(column(tokens, start)) {
		start++
	}
	end := 0
	for start+end < shortest-1 && allSame(column(tokens, -1-end)) {
		end++
	}

	columns := make([][]string, 3)
	for _, line := range tokens {
		for i, piece := range [][]string{line[:start], line[start : len(line)-end], line[len(line)-end:]} {
			columns[i] = append(columns[i], strings.Join(piece, ""))
		}
	}
	if !key().MatchString(columns[0][0]) {
		return nil
	}
	return columns
}

// keyOf returns the key of the setting that a line begins with, or "" if it is a path or a URL.
func keyOf(start string) string {
	if !strings.ContainsAny(start, " \t=") {
		return ""
	}
	return key().FindString(start)
}

// partsOf returns the parts for one column.
func partsOf(words, hosts []string, key string) []part {
	if allSame(words) {
		return []part{{text: words[0]}}
	}

	before, after, isName := strings.Cut(words[0], hosts[0])
	for i, word := range words {
		isName = isName && word == before+hosts[i]+after
	}
	if isName {
		return []part{{text: before}, {isHostName: true}, {text: after}}
	}
	return []part{{words: words, key: key}}
}

// column returns one entry of each row. A negative index counts from the end.
func column(rows [][]string, index int) (entries []string) {
	for _, row := range rows {
		entries = append(entries, row[(index+len(row))%len(row)])
	}
	return entries
}

func allSame(texts []string) bool {
	return !slices.ContainsFunc(texts, func(text string) bool { return text != texts[0] })
}

func haveSameLength(rows [][]string) bool {
	return !slices.ContainsFunc(rows, func(row []string) bool { return len(row) != len(rows[0]) })
}
