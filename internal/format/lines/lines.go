// Package lines finds, writes and removes managed lines in a text that others own. It works on bytes: everything else
// in the text stays as it is, including the line ends and a missing last one.
//
//	rule := lines.Rule{Line: "UMASK 027", Match: regexp.MustCompile("^UMASK ")}
//	text, err := rule.Put([]byte("UMASK 022\nUID_MIN 1000\n")) // "UMASK 027\nUID_MIN 1000\n"
//
// The package knows no files and no resources.
package lines

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
)

// Rule selects the managed lines: every line that equals Line or matches Match.
type Rule struct {
	Line string
	// Match may be nil.
	Match *regexp.Regexp
	// After and Before match the line next to which a new line is inserted. At most one of them is set. Without one,
	// a new line is appended to the text.
	After, Before *regexp.Regexp
	// Place may be nil. Without an anchor, it returns the offset of a new line: the start of a
	// line, or the end of the text.
	Place func(text []byte) int
}

// State describes the managed line in a text.
type State struct {
	// Managed counts the managed lines.
	Managed int `json:"managed"`
	// Same counts the managed lines that read as declared.
	Same int `json:"same"`
	// Anchors counts the lines beside which a new one would go, apart from managed ones.
	Anchors int `json:"anchors"`
}

// Inspect counts the managed lines and the anchors in a text.
func (r Rule) Inspect(text []byte) State {
	var s State
	for l := range linesWith(text, []byte(r.Line)) {
		if string(lineText(l)) == r.Line {
			s.Same++
		}
	}
	s.Managed = s.Same
	if r.Match != nil {
		for l := range linesWith(text, literalOf(r.Match)) {
			if same, managed := r.managed(l); managed && !same {
				s.Managed++
			}
		}
	}
	if a := r.anchor(); a != nil {
		for l := range linesWith(text, literalOf(a)) {
			if _, managed := r.managed(l); !managed && a.Match(lineText(l)) {
				s.Anchors++
			}
		}
	}
	return s
}

// Put returns the text with the managed line as declared. It replaces an existing line in its place, or inserts a new
// one. Put fails if several managed lines differ, or if the anchor does not match exactly one line.
func (r Rule) Put(text []byte) ([]byte, error) {
	s := r.Inspect(text)
	switch {
	case s.Managed > 0 && s.Same == s.Managed:
		return text, nil
	case s.Managed > 1:
		return nil, fmt.Errorf("line and match find %d different lines; write a match that finds exactly one", s.Managed)
	case s.Managed == 0 && r.anchor() != nil && s.Anchors != 1:
		return nil, fmt.Errorf("after or before matches %d lines; write an expression that matches exactly one", s.Anchors)
	case s.Managed == 0 && r.anchor() == nil:
		return r.insert(text), nil
	}
	out := make([]byte, 0, len(text)+len(r.Line)+4)
	for l := range bytes.Lines(text) {
		_, managed := r.managed(l)
		beside := s.Managed == 0 && r.anchor() != nil && r.anchor().Match(lineText(l))
		switch {
		case managed:
			out = append(append(out, r.Line...), l[len(lineText(l)):]...)
			if r.Line == "" && !bytes.HasSuffix(l, []byte("\n")) { // an empty line needs a line end, or it would not exist
				if bytes.HasSuffix(l, []byte("\r")) {
					out = append(out, '\n')
				} else {
					out = append(out, lineEnd(text)...)
				}
			}
		case beside && r.Before != nil:
			out = append(append(append(out, r.Line...), lineEnd(text)...), l...)
		case beside:
			out = append(endLastLine(append(out, l...), text), r.Line...)
			out = append(out, lineEnd(text)...)
		default:
			out = append(out, l...)
		}
	}
	return out, nil
}

// insert adds a line that has no anchor.
func (r Rule) insert(text []byte) []byte {
	at := len(text)
	if r.Place != nil {
		at = r.Place(text)
	}
	return slices.Concat(endLastLine(text[:at:at], text), []byte(r.Line), []byte(lineEnd(text)), text[at:])
}

// Remove returns the text without the managed lines. Unlike Put, it accepts several different ones, since none of
// them stays.
func (r Rule) Remove(text []byte) []byte { return r.removeBehind(0, text) }

// KeepFirst returns the text without the managed lines behind the first one.
func (r Rule) KeepFirst(text []byte) []byte { return r.removeBehind(1, text) }

// removeBehind removes the managed lines behind the first n.
func (r Rule) removeBehind(n int, text []byte) []byte {
	out := make([]byte, 0, len(text))
	for l := range bytes.Lines(text) {
		_, managed := r.managed(l)
		if managed {
			n--
		}
		if !managed || n >= 0 {
			out = append(out, l...)
		}
	}
	return out
}

func (r Rule) anchor() *regexp.Regexp {
	return cmp.Or(r.After, r.Before)
}

// managed reports whether a line is managed, and whether it has the declared text.
func (r Rule) managed(l []byte) (same, managed bool) {
	same = string(lineText(l)) == r.Line
	return same, same || r.Match != nil && r.Match.Match(lineText(l))
}

// lineText returns a line without its end. The end is a line feed, with or without a carriage return before it. At
// the end of the text it can also be a carriage return alone.
func lineText(l []byte) []byte {
	return bytes.TrimSuffix(bytes.TrimSuffix(l, []byte("\n")), []byte("\r"))
}

// lineEnd returns the line end of a text: that of its first line.
func lineEnd(text []byte) string {
	if at := bytes.IndexByte(text, '\n'); at > 0 && text[at-1] == '\r' {
		return "\r\n"
	}
	return "\n"
}

// endLastLine appends a line end if the last line has none.
func endLastLine(out, text []byte) []byte {
	switch {
	case len(out) == 0 || out[len(out)-1] == '\n':
		return out
	case out[len(out)-1] == '\r':
		return append(out, '\n') // complete the line end; another one would change the line
	}
	return append(out, lineEnd(text)...)
}
