// Package jsonfile edits one member of a JSON document. The order, spelling and spacing of everything else stay.
package jsonfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"gyrum.ai/engine/host/lines"
	"gyrum.ai/engine/internal/format"
)

// Entry is a member with its value. Path has the names from the top-level object down to the member, and is not empty.
type Entry struct {
	Path  []string
	Value json.RawMessage
}

const blank = " \t\r\n"

// member has the offsets of a member's name and value.
type member struct{ name, nameEnd, value, end int }

// place is the innermost existing object on a path.
type place struct {
	open    int // the offset behind its brace
	members []member
	// missing is the part of the path that does not exist. If it is empty, members[index] is the entry.
	missing []string
	index   int
}

// find follows the path. A blank text counts as an empty object, with open 0.
func (e Entry) find(text []byte) (p place, err error) {
	rest := bytes.TrimLeft(bytes.TrimPrefix(text, []byte(lines.BOM)), blank)
	at := len(text) - len(rest)
	if len(rest) == 0 {
		return place{missing: e.Path}, nil
	}
	if bad, is := errors.AsType[*json.SyntaxError](json.Unmarshal(rest, new(json.RawMessage))); is {
		return p, fmt.Errorf("line %d is not valid JSON; correct it, and remove any comments", 1+bytes.Count(text[:at+max(0, int(bad.Offset)-1)], []byte("\n")))
	}
	for depth, name := range e.Path {
		if text[at] != '{' {
			return p, fmt.Errorf("%s is not a JSON object, so it cannot have the key %q", cmp.Or(strings.Join(e.Path[:depth], "."), "the document"), name)
		}
		if p, err = scan(text, at, name); err != nil || p.index < 0 {
			p.missing = e.Path[depth:]
			return p, err
		}
		at = p.members[p.index].value
	}
	return p, nil
}

// scan lists the members of the object at an offset, and looks for a name among them.
func scan(text []byte, at int, name string) (place, error) {
	p, d := place{open: at + 1, index: -1}, json.NewDecoder(bytes.NewReader(text[at:]))
	offset := func() int { return at + int(d.InputOffset()) }
	_, err := d.Token()
	for err == nil && d.More() {
		m := member{name: offset() + bytes.IndexByte(text[offset():], '"')}
		if key, _ := d.Token(); key == name { // the text is valid
			if p.index >= 0 {
				return p, fmt.Errorf("%q occurs twice in one object; remove one", name)
			}
			p.index = len(p.members)
		}
		m.nameEnd = offset()
		var value json.RawMessage
		err = d.Decode(&value)
		m.value, m.end = offset()-len(value), offset()
		p.members = append(p.members, m)
	}
	return p, err
}

// equal compares values apart from spacing, escapes and the order of members. Numbers compare as written, so none is rounded.
func equal(a, b []byte) bool {
	var values [2]any
	for i, raw := range [][]byte{a, b} {
		d := json.NewDecoder(bytes.NewReader(raw))
		if d.UseNumber(); d.Decode(&values[i]) != nil {
			return false
		}
	}
	return reflect.DeepEqual(values[0], values[1])
}

// Inspect reports whether the member exists and has the value.
func (e Entry) Inspect(text []byte) (lines.State, error) {
	p, err := e.find(text)
	if err != nil || p.missing != nil {
		return lines.State{}, err
	}
	if m := p.members[p.index]; equal(text[m.value:m.end], e.Value) {
		return lines.State{Managed: 1, Same: 1}, nil
	}
	return lines.State{Managed: 1}, nil
}

// Put replaces the value, or adds the member and any missing objects after the last member, spaced like it.
func (e Entry) Put(text []byte) ([]byte, error) {
	p, err := e.find(text)
	if err != nil {
		return nil, err
	}
	if p.missing == nil {
		if m := p.members[p.index]; !equal(text[m.value:m.end], e.Value) {
			text = format.Splice(text, m.value, m.end, string(e.Value))
		}
		return text, nil
	}
	at, before, colon, after := p.open, "", ": ", ""
	if n := len(p.members); n > 0 {
		last := p.members[n-1]
		at, colon = last.end, string(text[last.nameEnd:last.value])
		before = "," + string(text[len(bytes.TrimRight(text[:last.name], blank)):last.name])
	} else if eol := format.LineEnd(text); at == 0 {
		at, before, after = len(text), "{"+eol+"  ", eol+"}"+eol
	}
	var names []string
	for _, name := range p.missing {
		quoted, _ := json.Marshal(name) // a string cannot fail
		names = append(names, string(quoted)+colon)
	}
	return format.Splice(text, at, at, before+strings.Join(names, "{")+string(e.Value)+strings.Repeat("}", len(names)-1)+after), nil
}

// Remove removes the member with one comma. The objects around it stay.
func (e Entry) Remove(text []byte) ([]byte, error) {
	p, err := e.find(text)
	switch m, i := p.members, p.index; {
	case err != nil || p.missing != nil:
		return text, err
	case i > 0:
		return format.Splice(text, m[i-1].end, m[i].end, ""), nil
	case len(m) > 1:
		return format.Splice(text, m[0].name, m[1].name, ""), nil
	default:
		return format.Splice(text, p.open, m[0].end, ""), nil
	}
}
