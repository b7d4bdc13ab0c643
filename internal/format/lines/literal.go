package lines

import (
	"bytes"
	"iter"
	"regexp"
	"regexp/syntax"
	"slices"
	"unicode/utf8"
)

// literalOf returns a text that every match of an expression contains. It is empty if the expression has none. Finding a
// text in a large file is a hundred times faster than matching each line.
func literalOf(e *regexp.Regexp) []byte {
	parsed, err := syntax.Parse(e.String(), syntax.Perl)
	if err != nil {
		return nil
	}
	parts := []*syntax.Regexp{parsed}
	if parsed.Op == syntax.OpConcat {
		parts = parsed.Sub
	}
	var longest string
	for _, p := range parts {
		// The replacement character also matches bytes that are not UTF-8.
		if p.Op == syntax.OpLiteral && p.Flags&syntax.FoldCase == 0 && len(string(p.Rune)) > len(longest) && !slices.Contains(p.Rune, utf8.RuneError) {
			longest = string(p.Rune)
		}
	}
	return []byte(longest)
}

// linesWith returns the lines that contain a text, each with its line end. All lines contain an empty text.
func linesWith(text, part []byte) iter.Seq[[]byte] {
	if len(part) == 0 || bytes.ContainsAny(part, "\r\n") { // a part may be cut by the end of a line
		return bytes.Lines(text)
	}
	return func(yield func([]byte) bool) {
		for {
			at := bytes.Index(text, part)
			if at < 0 {
				return
			}
			from := bytes.LastIndexByte(text[:at], '\n') + 1
			to := len(text)
			if end := bytes.IndexByte(text[at:], '\n'); end >= 0 {
				to = at + end + 1
			}
			if !yield(text[from:to]) {
				return
			}
			text = text[to:]
		}
	}
}
