package document

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"gyrum.ai/internal/util/lazy"
)

// source is the text of a file with an index of its lines. yaml.v3 tells only where a node begins, so source finds the ends.
type source struct {
	text   string
	starts []int        // the offset of each line
	tabbed map[int]bool // the lines with a tab in their indentation
	// last is the position that offset looked up last. Nodes come in the order of the file, and one line can contain all of them.
	last struct{ line, column, offset int }
}

func newSource(text string) source {
	s := source{text: text, starts: []int{0}, tabbed: map[int]bool{}}
	indenting := true
	for i := range len(text) {
		switch c := text[i]; {
		case c == '\n', c == '\r' && !strings.HasPrefix(text[i+1:], "\n"):
			s.starts, indenting = append(s.starts, i+1), true
		case c == '\t' && indenting:
			s.tabbed[len(s.starts)] = true
		case c != ' ' && c != '-' && c != '?':
			indenting = false
		}
	}
	return s
}

// start returns the offset of a line. Lines and columns count from 1.
func (s *source) start(line int) int {
	if line > len(s.starts) {
		return len(s.text)
	}
	return s.starts[max(line, 1)-1]
}

// line returns a line without its line break.
func (s *source) line(n int) string {
	return strings.TrimRight(s.text[s.start(n):s.start(n+1)], "\r\n")
}

func (s *source) offset(line, column int) int {
	last := &s.last
	if line != last.line {
		last.line, last.column, last.offset = line, 1, s.start(line)
	}
	for ; last.column > column; last.column-- {
		_, size := utf8.DecodeLastRuneInString(s.text[:last.offset])
		last.offset -= size
	}
	for ; last.column < column && last.offset < len(s.text); last.column++ {
		_, size := utf8.DecodeRuneInString(s.text[last.offset:])
		last.offset += size
	}
	return last.offset
}

// from returns the text from a position on.
func (s *source) from(line, column int) string { return s.text[s.offset(line, column):] }

func (s *source) lineAt(offset int) int {
	line, _ := slices.BinarySearch(s.starts, offset+1)
	return line
}

func (s *source) position(offset int) (line, column int) {
	line = s.lineAt(offset)
	return line, 1 + utf8.RuneCountInString(s.text[s.start(line):offset])
}

const quotedScalar = `"(?:[^"\\]|\\(?s:.))*"|'(?:[^']|'')*'`

var (
	// properties matches the anchor and the tag before a value.
	properties = lazy.Regexp(`^(?:(&[\w-]+\s*)|!\S*\s*)*`)
	delimited  = lazy.Regexp(`^(?:` + quotedScalar + `|\*[\w-]+)`)
	// flowToken matches a quoted scalar, a comment, an indicator, or a word of a plain scalar.
	flowToken = lazy.Regexp(quotedScalar + `|#.*|[\[\]{},]|[^\s\[\]{},]+`)
)

// value returns where the value of the node at an offset begins, and the node's anchor.
func (s *source) value(at int) (begin int, anchor string) {
	m := properties().FindStringSubmatch(s.text[at:])
	return at + len(m[0]), m[1]
}

// scalarEnd returns the end of the scalar or alias that begins at an offset.
func (s *source) scalarEnd(at int, text string) int {
	rest := s.text[at:]
	if strings.HasPrefix(rest, "|") || strings.HasPrefix(rest, ">") {
		_, last := s.block(s.lineAt(at), text)
		return max(at, s.start(last)+len(s.line(last)))
	}
	if token := delimited().FindString(rest); token != "" {
		return at + len(token)
	}
	for word := range strings.FieldsSeq(text) { // a plain scalar can span lines
		rest = strings.TrimPrefix(strings.TrimLeftFunc(rest, unicode.IsSpace), word)
	}
	return len(s.text) - len(rest)
}

func spaces(line string) int { return len(line) - len(strings.TrimLeft(line, " ")) }

// block returns the indentation and the last line of the block scalar with a header in the given line.
func (s *source) block(header int, text string) (indent, last int) {
	last = header
	for n := header + 1; n <= len(s.starts); n++ {
		line := s.line(n)
		if spaces(line) == len(line) || spaces(line) < max(indent, 1) && strings.TrimSpace(line) == "" {
			continue
		}
		if indent == 0 {
			blank := text[:len(text)-len(strings.TrimLeft(text, " \n"))]
			indent = max(1, spaces(line)-len(blank[strings.LastIndex(blank, "\n")+1:]))
		}
		if spaces(line) < indent || text == "" && strings.TrimSpace(line) != "" {
			break
		}
		last = n
	}
	return indent, last
}

// flow calls visit for each token from an offset to the end of the next flow collection, and returns that end.
func (s *source) flow(at int, visit func(at int, token string)) int {
	for depth := 0; ; {
		m := flowToken().FindStringIndex(s.text[at:])
		if m == nil {
			return len(s.text)
		}
		token := s.text[at+m[0] : at+m[1]]
		at += m[1]
		switch {
		case token == "[" || token == "{":
			depth++
		case token == "]" || token == "}":
			if depth--; depth <= 0 {
				return at
			}
		case depth > 0:
			visit(at-len(token), token)
		}
	}
}

// edit replaces a range of the text.
type edit struct {
	from, to int
	text     string
}

// apply returns the text with edits. It skips an edit that overlaps an earlier one.
func (s *source) apply(edits []edit) string {
	slices.SortStableFunc(edits, func(a, b edit) int { return a.from - b.from })
	var out strings.Builder
	at := 0
	for _, e := range edits {
		if e.from >= at {
			out.WriteString(s.text[at:e.from])
			out.WriteString(e.text)
			at = e.to
		}
	}
	return out.String() + s.text[at:]
}

// cut deletes a range and the spaces after it, or its whole line if nothing else is there.
func (s *source) cut(from, to int) edit {
	to = len(s.text) - len(strings.TrimLeft(s.text[to:], " \t"))
	begin, end := s.start(s.lineAt(from)), s.start(s.lineAt(to)+1)
	if strings.TrimSpace(s.text[begin:from]) == "" && strings.TrimSpace(s.text[to:end]) == "" {
		return edit{begin, end, ""}
	}
	return edit{from, to, ""}
}
