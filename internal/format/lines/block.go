package lines

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Part is a part of a text that is managed: a line or a block.
type Part interface {
	Inspect(text []byte) State
	Put(text []byte) ([]byte, error)
	Remove(text []byte) []byte
}

// Block is several lines between two comments, by which they are found again:
//
//	# BEGIN gyrum hosts
//	10.0.0.1 db
//	# END gyrum hosts
type Block struct {
	// Name is in both comments. Comment is what begins a comment.
	Name, Comment string
	// Text has the lines.
	Text string
	// After, Before and Place are as in Rule.
	After, Before *regexp.Regexp
	Place         func(text []byte) int
}

func (b Block) begin() string { return comment(b.Comment, "BEGIN gyrum "+b.Name) }
func (b Block) end() string   { return comment(b.Comment, "END gyrum "+b.Name) }

// lines returns the whole block.
func (b Block) lines() []string {
	return slices.Concat([]string{b.begin()}, strings.Split(strings.TrimSuffix(b.Text, "\n"), "\n"), []string{b.end()})
}

// rule inserts the whole block as if it were one line.
func (b Block) rule(text []byte) Rule {
	return Rule{Line: strings.Join(b.lines(), lineEnd(text)), After: b.After, Before: b.Before, Place: b.Place}
}

// beginsWith reports whether a text begins with these lines, and how long they are without the last line end.
func beginsWith(text []byte, lines []string) (length int, ok bool) {
	at := 0
	for l := range bytes.Lines(text) {
		if string(lineText(l)) != lines[0] {
			return 0, false
		}
		if lines = lines[1:]; len(lines) == 0 {
			return at + len(lineText(l)), true
		}
		at += len(l)
	}
	return 0, false
}

// found is where a block is in a text. The end does not include the last line end.
type found struct {
	from, to int
	// whole is false if the comment at the end is missing. Then only the first comment belongs to the block.
	whole bool
	// same reports whether the block is as declared.
	same bool
}

// find returns the blocks with the name.
func (b Block) find(text []byte) []found {
	var all []found
	want, open, at := b.lines(), false, 0
	// Markers whose comments are not closed count too, so that Put repairs them.
	openBegin, openEnd := b.Comment+" BEGIN gyrum "+b.Name, b.Comment+" END gyrum "+b.Name
	for l := range bytes.Lines(text) {
		line := lineText(l)
		switch {
		case len(all) > 0 && at < all[len(all)-1].to: // within the declared text, which may contain the comments itself
		case string(line) == want[0] || string(line) == openBegin:
			all, open = append(all, found{from: at, to: at + len(line)}), true
			if length, same := beginsWith(text[at:], want); same {
				all[len(all)-1], open = found{at, at + length, true, true}, false
			}
		case open && (string(line) == want[len(want)-1] || string(line) == openEnd):
			last := &all[len(all)-1]
			last.to, last.whole, open = at+len(line), true, false
		}
		at += len(l)
	}
	return all
}

// Inspect counts the blocks with the name, and the anchors.
func (b Block) Inspect(text []byte) State {
	s := State{Anchors: b.rule(text).Inspect(text).Anchors}
	for _, f := range b.find(text) {
		s.Managed++
		if f.same {
			s.Same++
		}
	}
	return s
}

// Damage returns an error if the comment at the end of a block is missing, so that nobody knows which lines belong to it.
func (b Block) Damage(text []byte) error {
	if slices.ContainsFunc(b.find(text), func(f found) bool { return !f.whole }) {
		return fmt.Errorf("the line %q is missing after %q; add it, or remove what is left of the block", b.end(), b.begin())
	}
	return nil
}

// Put returns the text with the block as declared, in the place where it was or in a new one.
func (b Block) Put(text []byte) ([]byte, error) {
	all, rule := b.find(text), b.rule(text)
	switch {
	case len(all) == 0:
		return rule.Put(text)
	case b.Inspect(text).Same == len(all):
		return text, nil
	case len(all) > 1:
		return nil, fmt.Errorf("there are %d blocks with the name %s; keep one", len(all), b.Name)
	case !all[0].whole:
		return nil, b.Damage(text)
	}
	return bytes.Join([][]byte{text[:all[0].from], []byte(rule.Line), text[all[0].to:]}, nil), nil
}

// Remove returns the text without the blocks. Of a block without its end it removes only the first comment.
func (b Block) Remove(text []byte) []byte {
	out, at := make([]byte, 0, len(text)), 0
	for _, f := range b.find(text) {
		out, at = append(out, text[at:f.from]...), f.to
		for _, end := range []byte("\r\n") {
			if at < len(text) && text[at] == end {
				at++
			}
		}
	}
	return append(out, text[at:]...)
}
