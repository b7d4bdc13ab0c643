// Package keyed picks the format of a keyed entry. A new format is a package beside this one and a case in Parse and Expand.
package keyed

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"gyrum.ai/engine/internal/format"
	"gyrum.ai/engine/internal/format/ini"
	"gyrum.ai/engine/internal/format/jsonfile"
)

// Parse returns the entry that a declared record describes with its fields format, section, key and value.
func Parse(declared []byte) (format.Entry, error) {
	var d struct {
		Format, Key, State string
		Section, Value     json.RawMessage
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
	switch d.Format {
	case "ini":
		e := ini.Entry{Section: section, Key: d.Key, Value: string(d.Value)}
		if names != nil || strings.IndexAny(e.Value, "[{n") == 0 {
			return nil, errors.New("in an INI file, section is a string, and value is a string, number or boolean")
		}
		_ = json.Unmarshal(d.Value, &e.Value) // a number or boolean stays as it is written
		return e, e.Check()
	case "json":
		if section != "" {
			names = strings.Split(section, ".")
		}
		return jsonfile.Entry{Path: append(names, d.Key), Value: d.Value}, nil
	}
	return nil, fmt.Errorf("unknown format %q; use ini or json", d.Format)
}

// ErrUnfit means that a format cannot hold a value with its secrets.
var ErrUnfit = errors.New("a secret does not fit the format")

// Expand returns an entry with the placeholders in its value expanded. expand gets the filter that the format needs.
func Expand(entry format.Entry, expand func(text, fallback string) (string, error)) (_ format.Entry, err error) {
	switch e := entry.(type) {
	case ini.Entry:
		if e.Value, err = expand(e.Value, ""); err == nil && e.Check() != nil {
			err = fmt.Errorf("%w: %w", ErrUnfit, e.Check())
		}
		return e, err
	case jsonfile.Entry:
		text, err := expand(string(e.Value), "json")
		e.Value = []byte(text)
		return e, err
	}
	return nil, ErrUnfit
}
