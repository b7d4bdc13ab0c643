// Package keyed picks the format of a keyed entry. A new format is a package beside this one and a case in Parse and Expand.
package keyed

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/ini"
	"gyrum.ai/internal/format/jsonfile"
)

// Parse returns the entry that a declared record describes with its fields format, section, key and value. A type that interprets
// dialect also has that field, and its value limits what an absent entry removes.
func Parse(declared []byte, interprets func(field string) bool) (format.Entry, error) {
	var d struct {
		Format, Key, State            string
		Section, Value, Dialect, Path json.RawMessage
	}
	var section string
	var names []string
	switch {
	case json.Unmarshal(declared, &d) != nil || d.Key == "":
		return nil, errors.New("an entry needs the strings format and key")
	case d.Value == nil && d.State != "absent":
		return nil, errors.New("a present entry needs a value")
	case d.Section != nil && json.Unmarshal(d.Section, &section) != nil && json.Unmarshal(d.Section, &names) != nil:
		return nil, errors.New("section must be a string or a list of strings")
	}
	absent := d.State == "absent"
	if !interprets("dialect") {
		d.Dialect = nil
	}
	if absent && (!interprets("dialect") || string(d.Value) == "null") {
		d.Value = nil
	}
	switch d.Format {
	case "ini":
		e := ini.Entry{Section: section, Key: d.Key, Absent: absent}
		_, _ = json.Unmarshal(d.Dialect, &e.Dialect), json.Unmarshal(d.Path, &e.Path) // both are optional
		if names != nil || !setValues(&e, d.Value) {
			return nil, errors.New("in an INI file, section is a string, and value is a string, number or boolean, a list of one or more of those, or null")
		}
		return e, e.Check()
	case "json":
		if d.Dialect != nil {
			return nil, errors.New("only INI files have a dialect")
		}
		if section != "" {
			names = strings.Split(section, ".")
		}
		return jsonfile.Entry{Path: append(names, d.Key), Value: d.Value, Absent: absent}, nil
	}
	return nil, fmt.Errorf("unknown format %q; use ini or json", d.Format)
}

// setValues reports whether an INI file can hold a value, and puts it into the entry.
func setValues(e *ini.Entry, value json.RawMessage) bool {
	if value == nil || string(value) == "null" {
		return true
	}
	var items []json.RawMessage
	if e.List = json.Unmarshal(value, &items) == nil; !e.List {
		items = []json.RawMessage{value}
	}
	for _, item := range items {
		text := string(item)
		if strings.IndexAny(text, "[{n") == 0 {
			return false
		}
		_ = json.Unmarshal(item, &text) // a number or boolean stays as it is written
		e.Values = append(e.Values, text)
	}
	return len(items) > 0
}

// ErrUnfit means that a format cannot hold a value with its secrets.
var ErrUnfit = errors.New("a secret does not fit the format")

// Expand returns an entry with the placeholders in its value expanded. expand gets the filter that the format needs.
func Expand(entry format.Entry, expand func(text, fallback string) (string, error)) (_ format.Entry, err error) {
	switch e := entry.(type) {
	case ini.Entry:
		e.Values = slices.Clone(e.Values)
		for i := range e.Values {
			if e.Values[i], err = expand(e.Values[i], ""); err != nil {
				return nil, err
			}
		}
		if err = e.Check(); err != nil {
			err = fmt.Errorf("%w: %w", ErrUnfit, err)
		}
		return e, err
	case jsonfile.Entry:
		text, err := expand(string(e.Value), "json")
		e.Value = []byte(text)
		return e, err
	}
	return nil, ErrUnfit
}
