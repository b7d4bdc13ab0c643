package document

import (
	"encoding/json"
	"strings"

	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// Form is a place in a file that has one meaning to gyrum, but that CUE does not accept.
type Form struct {
	Line, Column        int
	Path, Message, Hint string

	alias *Node         // the alias through which the form is used
	edits func() []edit // nil if the text of the File is already corrected
}

func (f *File) note(line int, message, hint string) {
	f.Forms = append(f.Forms, Form{Line: line, Column: 1, Message: message, Hint: hint})
}

func (f *File) record(n *Node, path, message, hint string, edits func() []edit) {
	f.Forms = append(f.Forms, Form{n.Line, n.Column, path, message, hint, n.alias, edits})
}

// Set gives a scalar or an empty node another value.
func (f *File) Set(n *Node, kind schema.Kind, text, path, message, hint string) {
	old := *n
	n.Kind, n.Text = kind, text
	f.record(n, path, message, hint, func() []edit { return f.replace(&old, n) })
}

// Wrap turns a node into a list with the node as its only item.
func (f *File) Wrap(n *Node, path string) {
	old, item := *n, *n
	n.Kind, n.Text, n.Fields, n.Items = schema.List, "", nil, []*Node{&item}
	f.record(n, path, "one item in place of a list", "write a list", func() []edit {
		if old.Kind != schema.Map {
			return f.replace(&old, n)
		}
		begin := f.offset(old.Line, old.Column)
		at, _ := f.value(begin)
		if strings.HasPrefix(f.text[at:], "{") {
			end := f.flow(at, func(int, string) {})
			return []edit{{begin, end, "[" + f.text[begin:end] + "]"}}
		}
		first, column := f.position(at)
		var text strings.Builder
		text.WriteString("- " + f.text[at:f.start(first+1)])
		next := first + 1
		for ; next <= len(f.starts); next++ {
			if line := strings.TrimSpace(f.line(next)); spaces(f.line(next)) >= column-1 {
				text.WriteString("  ")
			} else if line != "" && line[0] != '#' {
				break
			}
			text.WriteString(f.text[f.start(next):f.start(next+1)])
		}
		return []edit{{at, f.start(next), text.String()}}
	})
}

// Dropped records that an empty field was left out of its mapping.
func (f *File) Dropped(field Field, path string) {
	v := field.Value
	f.record(v, path, "an empty field", "delete it", func() []edit {
		from, to := f.offset(field.Line, field.Column), f.offset(v.Line, v.Column)
		if v.Text != "" {
			to, _ = f.value(to)
			to = f.scalarEnd(to, v.Text)
		}
		return []edit{f.cutField(from, max(from, to))}
	})
}

// cutField deletes a field with the comma after it.
func (f *File) cutField(from, to int) edit {
	if rest, comma := strings.CutPrefix(strings.TrimLeft(f.text[to:], " \t"), ","); comma {
		to = len(f.text) - len(rest)
	}
	return f.cut(from, to)
}

// lateMerge records a merge key after a field that overrides it. CUE would let the merged value win.
func (f *File) lateMerge(first Field, key, value *Node, flow bool) {
	f.record(key, "", "a merge key after a field that overrides it", "make << the first key", func() []edit {
		front, from, to := f.offset(first.Line, first.Column), f.offset(key.Line, key.Column), f.offset(value.Line, value.Column)
		switch {
		case value.alias == value:
			to = f.scalarEnd(to, "")
		case strings.IndexAny(f.text[to:], "[{") == 0:
			to = f.flow(to, func(int, string) {})
		default:
			return nil
		}
		separator := ", "
		if !flow {
			separator = f.text[f.start(first.Line)+len(f.line(first.Line)):f.start(first.Line+1)] + strings.Repeat(" ", first.Column-1)
		}
		return []edit{{front, front, f.text[from:to] + separator}, f.cutField(from, to)}
	})
}

var swallowed = lazy.Regexp(`^(?:[ \t]*#[^\s]|&)`)

// Swallowed reports whether an empty node is followed by text such as #Port or &x, which may be meant as its value.
func (f *File) Swallowed(n *Node) bool {
	return n.Text == "" && swallowed().MatchString(f.from(n.Line, n.Column))
}

// replace writes a node in place of a scalar or an alias. It keeps the anchor and drops the tag.
func (f *File) replace(old, n *Node) []edit {
	from := f.offset(old.Line, old.Column)
	if old.Kind == schema.Null && old.Text == "" {
		return []edit{{from, from, " " + f.inline(n)}}
	}
	at, anchor := f.value(from)
	return []edit{{from, f.scalarEnd(at, old.Text), anchor + f.inline(n)}}
}

// dropMarkers deletes the --- and the ... of the empty document at an offset.
func (f *File) dropMarkers(at int) (edits []edit) {
	for n := f.lineAt(at); n <= len(f.starts); n++ {
		begins := strings.HasPrefix(f.line(n), "---")
		if begins && len(edits) > 0 {
			break
		}
		if begins || strings.HasPrefix(f.line(n), "...") {
			edits = append(edits, f.cut(f.start(n), f.start(n)+3))
		}
	}
	return edits
}

// Rewrite returns the text with its forms corrected and everything else, comments included, as it is. Nested forms need another
// pass. It writes an alias out only if correcting its anchor was not enough.
func (f *File) Rewrite() []byte {
	f.isJSON = json.Valid([]byte(f.text))
	var edits []edit
	aliases := map[*Node]bool{}
	for _, form := range f.Forms {
		if form.alias != nil {
			aliases[form.alias] = true
		} else if form.edits != nil {
			edits = append(edits, form.edits()...)
		}
	}
	if len(edits) == 0 {
		for n := range aliases {
			edits = append(edits, f.replace(n, n)...)
		}
	}
	text := f.apply(edits)
	if f.isJSON { // a deleted last field leaves a comma, which only YAML allows
		text = stringOrLastComma().ReplaceAllString(text, "$1$2")
	}
	return []byte(text)
}

var stringOrLastComma = lazy.Regexp(`("(?:[^"\\]|\\.)*")|,(\s*\})`)
