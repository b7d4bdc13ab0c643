// Package format describes a managed entry in a file that others own. The packages below it parse, edit and render one format each.
// They work on bytes and know neither files nor resources.
package format

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"

	"gyrum.ai/internal/format/lines"
)

// Entry is a managed part of a text. Edits keep all other bytes. Errors quote no keys or values of the text, which may be private.
type Entry interface {
	// Examine returns the state of the entry. The note explains why the program may read a different value than the state suggests.
	Examine(text *Text) (state lines.State, note string, err error)
	Put(text []byte) ([]byte, error)
	Remove(text []byte) ([]byte, error)
}

// Lines is the Entry of a line or a block. Damage, if set, returns why it cannot be written into a text.
type Lines struct {
	lines.Part
	Damage func(text []byte) error
	// After and Before are the anchors of the part. At most one is set.
	After, Before *regexp.Regexp
}

// Misplaced reports whether the part is only on the wrong side of the one line that its anchor matches.
func (l Lines) Misplaced(text []byte) bool {
	anchor := cmp.Or(l.After, l.Before)
	if anchor == nil || l.Part.Inspect(text).Anchors != 1 {
		return false
	}
	at := 0
	for line := range bytes.Lines(text) {
		if anchor.Match(bytes.TrimRight(bytes.TrimPrefix(line, []byte(lines.BOM)), "\r\n")) && l.Part.Inspect(line).Anchors == 1 {
			above, below := l.Part.Inspect(text[:at]).Same > 0, l.Part.Inspect(text[at+len(line):]).Same > 0
			return above != below && above == (l.After != nil)
		}
		at += len(line)
	}
	return false
}

func (l Lines) Examine(text *Text) (s lines.State, note string, err error) {
	if l.Damage != nil {
		err = l.Damage(bytes.TrimPrefix(text.Bytes, []byte(lines.BOM)))
	}
	return l.Part.Inspect(text.Bytes), "", err
}

func (l Lines) Remove(text []byte) ([]byte, error) { return l.Part.Remove(text), nil }

// Splice returns a copy of a text in which text[from:to] is replaced.
func Splice(text []byte, from, to int, with string) []byte {
	return slices.Concat(text[:from], []byte(with), text[to:])
}

// LineEnd returns the line ending of a text's first line.
func LineEnd(text []byte) string {
	if i := bytes.IndexByte(text, '\n'); i > 0 && text[i-1] == '\r' {
		return "\r\n"
	}
	return "\n"
}
