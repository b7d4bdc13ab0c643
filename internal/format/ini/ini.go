// Package ini edits one key of an INI file. Programs read such files in different dialects. If the dialect is unknown, the package refuses
// a file in which they would disagree about the key, and notes a value that some would read differently.
package ini

import (
	"bytes"
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/lines"
)

// Entry is a key with its values. An empty Section is the part before the first header.
type Entry struct {
	Section, Key string
	// Values has one value for each line of the key. Without any, the key stands alone on its line.
	Values []string
	// List is set if the key may repeat, even if it has only one value.
	List bool
	// Absent is set if the key must not exist. Values then limits which of its lines must not.
	Absent bool
	// Dialect names the dialect. If it is empty, Path or the names of the sections may identify it.
	Dialect, Path string
}

const blank = " \t\r\n"

// Check returns an error if the entry would not be read back as it is written.
func (e Entry) Check() error {
	for _, s := range append([]string{e.Section, e.Key}, e.Values...) {
		if strings.ContainsAny(s, "\r\n"+lines.BOM) || binary(s) || strings.TrimFunc(s, invisible) != s || strings.HasSuffix(s, `\`) {
			return errors.New("an INI section, key or value must be one line, without surrounding spaces, control characters or a final backslash")
		}
	}
	if e.Key == "" || strings.Contains(e.Key, "=") || strings.ContainsAny(e.Key[:1], "#;[") || strings.ContainsAny(e.Section, "[]") {
		return errors.New("an INI key must not be empty, contain = or begin with #, ; or [, and a section is named without brackets")
	}
	if directive().MatchString(e.Key+" ") || e.Section == "" && notINI(e.Key) != nil {
		return errors.New("this is a directive or markup, not an INI key; declare a line")
	}
	d := e.dialect(e.Section)
	if e.Dialect != "" && d.name != e.Dialect {
		return fmt.Errorf("unknown INI dialect %q", e.Dialect)
	}
	_, err := d.judge(e)
	return err
}

// Examine counts the lines with the key in all sections of that name. Those of a list are the same only if all are, in order.
func (e Entry) Examine(text *format.Text) (lines.State, string, error) {
	p, err := e.locate(text)
	if err == nil && !e.Absent && len(p.found) == 0 {
		err = p.firstAtTop()
	}
	return p.State, p.note, err
}

// Put replaces the values, or adds the key after the last one of its section. A missing section is appended.
func (e Entry) Put(text []byte) ([]byte, error) {
	p, err := e.locate(&format.Text{Bytes: text})
	switch {
	case err != nil || p.Managed > 0 && p.Same == p.Managed:
		return text, err
	case p.Managed > 1 && !e.List: // some programs take the first, some the last, some all
		return nil, fmt.Errorf("%s is set %d times in its section; list all its values, or remove all but one", e.Key, p.Managed)
	case p.Managed == 0:
		text = p.insert(text)
	default:
		text = p.replace(text)
	}
	after, err := e.locate(&format.Text{Bytes: text})
	if err != nil || after.Same != max(1, len(e.Values)) || after.Managed != after.Same {
		return nil, fmt.Errorf("the line with %s would be joined to its neighbour; correct the backslash, quote or indentation at the end of its section", e.Key)
	}
	return text, nil
}

// Change implements format.Changer for a key with at most one line, in a section that exists.
func (e Entry) Change(text *format.Text, remove bool) (format.Change, bool) {
	if remove && !e.Absent {
		e.Absent, e.Values = true, nil
	}
	p, err := e.locate(text)
	switch {
	case err != nil || len(p.found) > 1:
		return format.Change{}, false
	case remove && p.Managed == 0, !remove && p.Same == 1:
		return format.Change{}, true
	case remove:
		return format.Change{From: p.found[0].start, To: p.found[0].end}, true
	case len(e.Values) != 1:
	case p.Managed == 1:
		a := p.found[0]
		return format.Change{From: a.to() - len(a.value), To: a.to(), With: e.Values[0]}, !a.bare && !a.padded && a.value != ""
	case p.in.last != nil && text.Bytes[p.in.last.end-1] == '\n':
		return format.Change{From: p.in.last.end, To: p.in.last.end, With: p.added(0, p.in.indent, format.LineEnd(text.Bytes))}, true
	}
	return format.Change{}, false
}

// tail returns what follows the key on one of its lines.
func (p place) tail(i int, separator string) string {
	if len(p.Values) == 0 {
		return ""
	}
	return strings.TrimRight(separator+p.Values[i], " ")
}

// added returns the lines for the values from an index on.
func (p place) added(from int, indent, eol string) (text string) {
	for i := from; i < max(1, len(p.Values)); i++ {
		text += indent + p.Key + p.tail(i, p.separator) + eol
	}
	return text
}

// insertAt returns a text with whole lines at an offset.
func insertAt(text []byte, at int, added string) []byte {
	if before := bytes.TrimPrefix(text[:at], []byte(lines.BOM)); len(before) > 0 && before[len(before)-1] != '\n' && added != "" {
		added = format.LineEnd(text) + added
	}
	return format.Splice(text, at, at, added)
}

func (p place) insert(text []byte) []byte {
	eol := format.LineEnd(text)
	switch {
	case p.in.last != nil:
		return insertAt(text, p.in.last.end, p.added(0, p.in.indent, eol))
	case p.Section == "":
		return insertAt(text, len(text)-len(bytes.TrimPrefix(text, []byte(lines.BOM))), p.added(0, "", eol))
	}
	added := "[" + p.Section + "]" + eol + p.added(0, "", eol)
	if len(text) > 0 && !bytes.HasSuffix(text, []byte(eol+eol)) {
		added = eol + added
	}
	return insertAt(text, len(text), added)
}

// replace gives the lines of the key their values in order, and adds or removes lines at the end.
func (p place) replace(text []byte) []byte {
	last := p.found[len(p.found)-1]
	if last.padded { // the scan belongs to this edit alone
		text, last.end = text[:last.to()], last.to()
	}
	text = insertAt(text, last.end, p.added(len(p.found), last.indent, format.LineEnd(text)))
	for i := len(p.found) - 1; i >= 0; i-- {
		switch a := p.found[i]; {
		case i >= max(1, len(p.Values)):
			text = format.Splice(text, a.start, a.end, "")
		case a.bare || len(p.Values) == 0:
			text = format.Splice(text, a.keyEnd, a.to(), p.tail(i, p.separator))
		case a.value == "" && p.Values[i] != "":
			end, value := a.start+len(bytes.TrimRight(text[a.start:a.end], "\r\n")), p.Values[i]
			if text[a.keyEnd] != '=' {
				value = " " + value
			}
			text = format.Splice(text, a.to(), end, value)
		default:
			text = format.Splice(text, a.to()-len(a.value), a.to(), p.Values[i])
		}
	}
	return text
}

// Remove removes the lines with the key, or those that an absent entry names. The section's header stays.
func (e Entry) Remove(text []byte) ([]byte, error) {
	if !e.Absent {
		e.Absent, e.Values = true, nil
	}
	p, err := e.locate(&format.Text{Bytes: text})
	if err != nil {
		return nil, err
	}
	out, at := []byte{}, 0
	for _, a := range p.found {
		out, at = append(out, text[at:a.start]...), a.end
	}
	return append(out, text[at:]...), nil
}
