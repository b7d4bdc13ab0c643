// Package ini edits one key of an INI file. Dialects differ, so it assumes little: names are case-sensitive, comments are whole lines that
// begin with # or ;, and a value is the rest of its line with any quotes. It refuses a file in which programs would
// disagree about the key: its value may continue on the next line, it occurs in another case, or the end of its section is unclear.
package ini

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/engine/host/lines"
	"gyrum.ai/engine/internal/format"
	"gyrum.ai/engine/internal/lazy"
)

// Entry is a key with its value. An empty Section is the part before the first header.
type Entry struct{ Section, Key, Value string }

const blank = " \t\r\n"

var header = lazy.Regexp(`^\[[ \t]*(.*?)[ \t]*\][ \t]*(?:[#;].*)?$`)

// Check returns an error if the entry would not be read back as it is written.
func (e Entry) Check() error {
	for _, s := range []string{e.Section, e.Key, e.Value} {
		if strings.ContainsAny(s, "\r\n\x00"+lines.BOM) || strings.Trim(s, blank) != s || strings.HasSuffix(s, `\`) {
			return errors.New("an INI section, key or value must be one line, without surrounding spaces or a final backslash")
		}
	}
	if e.Key == "" || strings.Contains(e.Key, "=") || strings.ContainsAny(e.Key[:1], "#;[") || strings.ContainsAny(e.Section, "[]") {
		return errors.New("an INI key must not be empty, contain = or begin with #, ; or [, and a section is named without brackets")
	}
	return nil
}

// assignment has the offsets of a line with the key, and of its value. A bare key has no separator.
type assignment struct {
	start, end, from, to int
	bare                 bool
}

// layout is what a text has of an entry.
type layout struct {
	lines.State
	found []assignment
	// end is where a new key goes, or -1 without the section. It gets the indentation and separator of its neighbours.
	end               int
	indent, separator string
}

func (e Entry) parse(raw []byte) (layout, error) {
	text := strings.TrimPrefix(string(raw), lines.BOM)
	l, at, inside := layout{end: -1, separator: " = "}, len(raw)-len(text), e.Section == ""
	if inside {
		l.end = at
	}
	if first := strings.TrimLeft(text, blank); strings.HasPrefix(first, "{") && json.Valid([]byte(first)) {
		return l, errors.New("this is a JSON document; write format: json")
	}
	joined, afterKey := false, false // the line before ends in a backslash, or has the key
	number, current := 0, ""         // of the line and its section
	for line := range strings.Lines(text) {
		start, content := at, strings.Trim(line, blank)
		if number++; strings.Contains(content, "\r") {
			return l, fmt.Errorf("line %d has a carriage return without a line feed; convert the line endings", number)
		}
		if at += len(line); content == "" || content[0] == '#' || content[0] == ';' {
			joined = joined && content != ""
			continue
		}
		indent := line[:strings.Index(line, content)]
		name, _, assigns := strings.Cut(content, "=")
		a, similar := e.assignment(line, start, len(indent))
		isKey := similar && inside && strings.HasPrefix(content, e.Key)
		continues, section := strings.HasSuffix(content, `\`), header().FindStringSubmatch(content)
		switch {
		case isKey && (joined || continues), afterKey && section == nil && !assigns && len(indent) > len(l.indent):
			return l, fmt.Errorf("line %d: %s belongs to a value of several lines; join them, or declare the whole file", number, e.Key)
		case joined:
		case section != nil:
			current, inside = section[1], e.Section != "" && section[1] == e.Section
		case line[0] == '[' && (inside || e.Section != "" && strings.HasPrefix(strings.TrimLeft(content, "[ \t"), e.Section)):
			return l, fmt.Errorf("line %d is not a section header of the form [name]; correct it, or declare the whole file", number)
		case similar && !isKey && strings.EqualFold(current, e.Section) && (inside || e.Section != ""):
			return l, fmt.Errorf("line %d has %s or its section in another case, which some programs ignore; use one spelling in the file and the manifest", number, e.Key)
		case isKey:
			l.found, l.indent = append(l.found, a), indent
			if l.Managed++; !a.bare && string(raw[a.from:a.to]) == e.Value {
				l.Same++
			}
		case assigns && (inside || l.end < 0):
			if l.separator = " = "; name == strings.TrimRight(name, blank) {
				l.separator = "="
			}
			if inside {
				l.indent = indent
			}
		}
		if joined, afterKey = continues, isKey; inside {
			l.end = at
		}
	}
	return l, nil
}

// assignment reports whether the line at an offset has the key in any case: as "key = value", as "key: value", or alone.
func (e Entry) assignment(line string, start, indent int) (assignment, bool) {
	body := strings.TrimRight(line, "\r\n")
	after := min(indent+len(e.Key), len(body))
	rest, ok := strings.TrimLeft(body[after:], blank), strings.EqualFold(body[indent:after], e.Key)
	a := assignment{start: start, end: start + len(line), bare: rest == ""}
	value := strings.TrimLeft(rest[min(1, len(rest)):], blank)
	a.from = start + len(body) - len(value)
	a.to = a.from + len(strings.TrimRight(value, blank))
	return a, ok && (a.bare || rest[0] == '=' || strings.HasPrefix(rest, ": "))
}

// Inspect counts the lines with the key in all sections of that name.
func (e Entry) Inspect(text []byte) (lines.State, error) {
	l, err := e.parse(text)
	return l.State, err
}

// Put replaces the value, or adds the key after the last one of its section. A missing section is appended.
func (e Entry) Put(text []byte) ([]byte, error) {
	l, err := e.parse(text)
	switch {
	case err != nil || l.Managed > 0 && l.Same == l.Managed:
		return text, err
	case l.Managed > 1: // some programs take the first, some the last, some all
		return nil, fmt.Errorf("%s is set %d times in its section; remove all but one", e.Key, l.Managed)
	case l.Managed == 0:
		text = e.insert(text, l)
	case l.found[0].bare:
		text = format.Splice(text, l.found[0].from, l.found[0].to, l.separator+e.Value)
	default:
		text = format.Splice(text, l.found[0].from, l.found[0].to, e.Value)
	}
	if s, err := e.Inspect(text); err != nil || s.Same != 1 || s.Managed != 1 {
		return nil, fmt.Errorf("%s would continue the line before it, which ends in a backslash; correct that line", e.Key)
	}
	return text, nil
}

func (e Entry) insert(text []byte, l layout) []byte {
	eol := format.LineEnd(text)
	added := strings.TrimRight(l.indent+e.Key+l.separator+e.Value, " ") + eol
	if l.end < 0 {
		l.end, added = len(text), "["+e.Section+"]"+eol+added
		if len(text) > 0 && !bytes.HasSuffix(text, []byte(eol+eol)) {
			added = eol + added
		}
	}
	if before := bytes.TrimPrefix(text[:l.end], []byte(lines.BOM)); len(before) > 0 && before[len(before)-1] != '\n' {
		added = eol + added
	}
	return format.Splice(text, l.end, l.end, added)
}

// Remove removes every line with the key. The section's header stays.
func (e Entry) Remove(text []byte) ([]byte, error) {
	l, err := e.parse(text)
	if err != nil {
		return nil, err
	}
	out, at := []byte{}, 0
	for _, a := range l.found {
		out, at = append(out, text[at:a.start]...), a.end
	}
	return append(out, text[at:]...), nil
}
