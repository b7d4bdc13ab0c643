// Package jsonfile edits one member of a JSON document. The order, spelling and spacing of everything else stay.
package jsonfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strconv"
	"strings"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/lines"
)

// Entry is a member with its value. Path has the names from the top-level object down to the member, and is not empty.
type Entry struct {
	Path  []string
	Value json.RawMessage
	// Absent is set if the member must not exist. With a Value, it may exist with another one.
	Absent bool
}

const blank = " \t\r\n"

// member has the offsets of a member's name and value.
type member struct{ name, nameEnd, value, end int }

// object has the members of an object, and their indexes by name, also in lower case.
type object struct {
	members       []member
	named, folded map[string][]int
}

// place is the innermost existing object on a path.
type place struct {
	open    int // the offset behind its brace
	members []member
	// missing is the part of the path that does not exist. If it is empty, members[index] is the entry.
	missing []string
	index   int
	note    string
}

// find follows the path. A blank text counts as an empty object, with open 0.
func (e Entry) find(t *format.Text) (p place, err error) {
	text := t.Bytes
	rest := bytes.TrimLeft(bytes.TrimPrefix(text, []byte(lines.BOM)), blank)
	at := len(text) - len(rest)
	if len(rest) == 0 {
		return place{missing: e.Path}, nil
	}
	invalid := format.Memo(t, "JSON syntax", func() error { return json.Unmarshal(rest, new(json.RawMessage)) })
	if bad, is := errors.AsType[*json.SyntaxError](invalid); is {
		return p, fmt.Errorf("line %d is not valid JSON; correct it, and remove any comments", 1+bytes.Count(text[:at+max(0, int(bad.Offset)-1)], []byte("\n")))
	}
	for depth, name := range e.Path {
		if text[at] != '{' {
			return p, fmt.Errorf("%s is not a JSON object, so it cannot have the key %q", cmp.Or(strings.Join(e.Path[:depth], "."), "the document"), name)
		}
		o := format.Memo(t, offset(at), func() object { return scan(text, at) })
		p.open, p.members, p.note = at+1, o.members, cmp.Or(p.note, o.rival(e.Path[depth:]))
		switch found := o.named[name]; len(found) {
		case 0:
			p.missing = e.Path[depth:]
			return p, nil
		case 1:
			p.index, at = found[0], o.members[found[0]].value
		default:
			return p, fmt.Errorf("%q occurs twice in one object; remove one", name)
		}
	}
	return p, nil
}

// offset is where an object begins.
type offset int

// scan lists the members of the object at an offset of a valid text.
func scan(text []byte, at int) object {
	o, d := object{named: map[string][]int{}, folded: map[string][]int{}}, json.NewDecoder(bytes.NewReader(text[at:]))
	here := func() int { return at + int(d.InputOffset()) }
	_, err := d.Token()
	for i := 0; err == nil && d.More(); i++ {
		m := member{name: here() + bytes.IndexByte(text[here():], '"')}
		key, _ := d.Token()
		name, _ := key.(string)
		lower := strings.ToLower(name)
		o.named[name], o.folded[lower], m.nameEnd = append(o.named[name], i), append(o.folded[lower], i), here()
		var value json.RawMessage
		err = d.Decode(&value)
		m.value, m.end = here()-len(value), here()
		o.members = append(o.members, m)
	}
	return o
}

// rival returns a note if a program may read another member in place of the one that a path begins with.
func (o object) rival(path []string) string {
	if len(o.folded[strings.ToLower(path[0])]) > len(o.named[path[0]]) {
		return fmt.Sprintf("the file has %q in another case, which some programs take for the same name; use one spelling", path[0])
	}
	for n := 2; n <= len(path); n++ {
		if dotted := strings.Join(path[:n], "."); o.named[dotted] != nil {
			return fmt.Sprintf("the file also has the name %q; if that is meant, write it as the key, or as one item of a list in section", dotted)
		}
	}
	return ""
}

// equal compares values apart from spacing, escapes, the order of members and the spelling of numbers.
func equal(a, b []byte) bool {
	var values [2]any
	for i, raw := range [][]byte{a, b} {
		d := json.NewDecoder(bytes.NewReader(raw))
		if d.UseNumber(); d.Decode(&values[i]) != nil {
			return false
		}
	}
	return reflect.DeepEqual(normal(values[0]), normal(values[1]))
}

// normal gives each number with a fraction or an exponent one spelling, without rounding it. It stays different from an integer.
func normal(value any) any {
	switch v := value.(type) {
	case []any:
		for i := range v {
			v[i] = normal(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = normal(v[name])
		}
	case json.Number:
		mantissa, exponent, scaled := strings.Cut(strings.ToLower(string(v)), "e")
		whole, fraction, dotted := strings.Cut(mantissa, ".")
		power, err := strconv.ParseInt(cmp.Or(exponent, "0"), 10, 32)
		if err != nil || !scaled && !dotted {
			break
		}
		digits := strings.TrimRight(whole+fraction, "0")
		power += int64(len(whole) - len(digits))
		sign := whole[:len(whole)-len(strings.TrimPrefix(whole, "-"))]
		if digits = strings.TrimLeft(digits, "-0"); digits == "" {
			power = 0
		}
		return json.Number(sign + digits + "e" + strconv.FormatInt(power, 10))
	}
	return value
}

// spares reports whether an absent entry leaves a member alone, because that has another value. Secrets are not compared.
func (e Entry) spares(text []byte, m member) bool {
	return e.Absent && e.Value != nil && !bytes.Contains(e.Value, []byte("${secret:")) && !equal(text[m.value:m.end], e.Value)
}

// Examine reports whether the member exists and has the value.
func (e Entry) Examine(text *format.Text) (lines.State, string, error) {
	p, err := e.find(text)
	if err != nil || p.missing != nil {
		return lines.State{}, p.note, err
	}
	switch m := p.members[p.index]; {
	case e.spares(text.Bytes, m):
		return lines.State{}, format.OtherValueStays, nil
	case equal(text.Bytes[m.value:m.end], e.Value):
		return lines.State{Managed: 1, Same: 1}, p.note, nil
	}
	return lines.State{Managed: 1}, p.note, nil
}

// Put replaces the value, or adds the member and any missing objects after the last member, spaced like it.
func (e Entry) Put(text []byte) ([]byte, error) { return e.edit(text, e.put) }

// Remove removes the member with one comma. The objects around it stay.
func (e Entry) Remove(text []byte) ([]byte, error) { return e.edit(text, e.remove) }

func (e Entry) edit(text []byte, change func([]byte, place) format.Change) ([]byte, error) {
	p, err := e.find(&format.Text{Bytes: text})
	if err != nil {
		return nil, err
	}
	c := change(text, p)
	return format.Splice(text, c.From, c.To, c.With), nil
}

// Change implements format.Changer for edits that add no object, and neither add nor remove the first member of one.
func (e Entry) Change(text *format.Text, remove bool) (format.Change, bool) {
	p, err := e.find(text)
	if err != nil {
		return format.Change{}, false
	}
	if remove {
		return e.remove(text.Bytes, p), p.missing != nil || p.index > 0
	}
	return e.put(text.Bytes, p), len(p.missing) <= 1 && len(p.members) > 0
}

func (e Entry) put(text []byte, p place) format.Change {
	if p.missing == nil {
		if m := p.members[p.index]; !equal(text[m.value:m.end], e.Value) {
			return format.Change{From: m.value, To: m.end, With: string(e.Value)}
		}
		return format.Change{}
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
	return format.Change{From: at, To: at, With: before + strings.Join(names, "{") + string(e.Value) + strings.Repeat("}", len(names)-1) + after}
}

func (e Entry) remove(text []byte, p place) format.Change {
	switch m, i := p.members, p.index; {
	case p.missing != nil || e.spares(text, m[i]):
		return format.Change{}
	case i > 0:
		return format.Change{From: m[i-1].end, To: m[i].end}
	case len(m) > 1:
		return format.Change{From: m[0].name, To: m[1].name}
	default:
		return format.Change{From: p.open, To: m[0].end}
	}
}
