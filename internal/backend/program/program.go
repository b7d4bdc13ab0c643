// Package program describes the programs that a type runs: the member programs of its plugin.cue. It fills their slots, and runs nothing.
// ADR 0203 has the rules.
package program

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"gyrum.ai/internal/util/canonical"
)

// Set has the templates of one type, by name.
type Set struct {
	Queries map[string]Template `json:"queries,omitempty"`
	Changes map[string]Template `json:"changes,omitempty"`
	List    *List               `json:"list,omitempty"`
}

// Template is a command with slots, which are written ${NAME|KIND}.
type Template struct {
	// Run is the absolute path of the program, and its arguments.
	Run   []string `json:"run"`
	Input string   `json:"input,omitempty"`
	// Socket is the one Unix socket to which a query may connect.
	Socket string `json:"socket,omitempty"`
	// Match makes a query compare credentials. It is appended to Input for each resource that declares all of its fields, and the
	// program prints one line for each: 1 or 0.
	Match string `json:"match,omitempty"`
	// Verifier takes the place of Match for one resource whose secret a scheduled check lacks. The program prints one word that changes
	// with the stored credential, such as its hash.
	Verifier string `json:"verifier,omitempty"`
	// Chosen has the slots of a change that Diff fills, each with a regular expression for the whole value.
	Chosen map[string]string `json:"chosen,omitempty"`
	// Requires has the strings and booleans that the resource must declare for a change to run, by field.
	Requires map[string]any `json:"requires,omitempty"`
}

// Check returns the first mistake in the templates. A nil Set has none.
func (s *Set) Check() error {
	if s == nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(s.Queries)) {
		if err := s.Queries[name].checkQuery(); err != nil {
			return fmt.Errorf("programs.queries.%s: %w", name, err)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(s.Changes)) {
		if err := s.Changes[name].checkChange(); err != nil {
			return fmt.Errorf("programs.changes.%s: %w", name, err)
		}
	}
	if err := s.checkList(); err != nil {
		return fmt.Errorf("programs.list: %w", err)
	}
	return nil
}

func (t Template) checkQuery() error {
	switch {
	case len(t.Chosen) > 0:
		return errors.New("only a change has chosen slots")
	case len(t.Requires) > 0:
		return errors.New("only a change has requires")
	case t.Socket != "" && !isCleanPath(t.Socket):
		return errors.New("socket must be an absolute path")
	case t.Verifier != "" && t.Match == "":
		return errors.New("verifier needs match")
	}
	return t.check()
}

func (t Template) checkChange() error {
	if t.Socket != "" || t.Match != "" || t.Verifier != "" {
		return errors.New("only a query has socket and match, or a verifier")
	}
	isList := func(s slot) bool { return s.kind == kindHexList }
	if slices.ContainsFunc(slotsIn(strings.Join(t.texts(), "\n")), isList) {
		return errors.New("only a query has slots of the kind " + kindHexList)
	}
	for name, pattern := range t.Chosen {
		if _, err := regexp.Compile(pattern); err != nil {
			return fmt.Errorf("chosen.%s: %w", name, err)
		}
	}
	return t.check()
}

func (t Template) check() error {
	if len(t.Run) == 0 || !isCleanPath(t.Run[0]) || strings.Contains(t.Run[0], "${") {
		return errors.New("run must begin with the absolute path of a program, without a slot")
	}
	for _, text := range t.texts() {
		if strings.Contains(slotPattern().ReplaceAllString(text, ""), "${") {
			return fmt.Errorf("%q has a malformed slot; write ${FIELD|KIND}", text)
		}
		for _, s := range slotsIn(text) {
			if kinds[s.kind] == nil {
				return fmt.Errorf("the slot %s has the unknown kind %q; use one of %q", s.name, s.kind, slices.Sorted(maps.Keys(kinds)))
			}
			if s.kind == kindKeyword && t.Chosen[s.name] == "" {
				return fmt.Errorf("the slot %s is a keyword, so chosen must list its values", s.name)
			}
		}
	}
	return nil
}

func (t Template) texts() []string { return append([]string{t.Input, t.Match, t.Verifier}, t.Run...) }

func isCleanPath(p string) bool { return path.IsAbs(p) && path.Clean(p) == p }

// Fields returns the declared fields that the templates name.
func (s *Set) Fields() []string {
	if s == nil {
		return nil
	}
	var names []string
	for _, t := range slices.Concat(slices.Collect(maps.Values(s.Queries)), slices.Collect(maps.Values(s.Changes))) {
		names = slices.AppendSeq(names, maps.Keys(t.Requires))
		for _, found := range slotsIn(strings.Join(t.texts(), "\n")) {
			if _, chosen := t.Chosen[found.name]; !chosen {
				names = append(names, found.name)
			}
		}
	}
	return append(names, s.List.fields()...)
}

// Names returns the names of the queries, and then those of the changes. s may be nil.
func (s *Set) Names() []string {
	s = cmp.Or(s, &Set{})
	return append(slices.Sorted(maps.Keys(s.Queries)), slices.Sorted(maps.Keys(s.Changes))...)
}

// HasSocket reports whether a query may connect to a socket.
func (s *Set) HasSocket() bool {
	return s != nil && slices.ContainsFunc(slices.Collect(maps.Values(s.Queries)), func(t Template) bool { return t.Socket != "" })
}

// Pins returns what gyrum.lock records of the templates: their digest, and each socket that a query may reach.
func (s *Set) Pins() []string {
	if s == nil {
		return nil
	}
	raw, _ := canonical.Marshal(s) // it has only strings and booleans
	pins := []string{"programs " + canonical.Digest(raw)}
	for _, t := range s.Queries {
		if t.Socket != "" {
			pins = append(pins, "socket "+t.Socket)
		}
	}
	slices.Sort(pins)
	return slices.Compact(pins)
}

// Describe returns a line for each template, for a reviewer.
func (s *Set) Describe() []string {
	if s == nil {
		return nil
	}
	var lines []string
	for _, name := range slices.Sorted(maps.Keys(s.Queries)) {
		t := s.Queries[name]
		reach := "cannot write"
		if t.Socket != "" {
			reach = "may connect to " + t.Socket + ", so only its text keeps it from writing"
		}
		lines = append(lines, fmt.Sprintf("query %s (%s): %s", name, reach, Command{Argv: t.Run, Input: t.Input + t.Match + t.Verifier}))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Changes)) {
		t := s.Changes[name]
		line := fmt.Sprintf("change %s (unconfined): %s", name, Command{Argv: t.Run, Input: t.Input})
		for _, slot := range slices.Sorted(maps.Keys(t.Chosen)) {
			line += fmt.Sprintf("; the plugin chooses %s from %s", slot, t.Chosen[slot])
		}
		for _, field := range slices.Sorted(maps.Keys(t.Requires)) {
			line += fmt.Sprintf("; only with %s: %v", field, t.Requires[field])
		}
		lines = append(lines, line)
	}
	for i, line := range lines {
		lines[i] = strings.Map(visible, line)
	}
	return lines
}

// visible replaces the characters with which a template could hide its text from a reviewer.
func visible(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return unicode.ReplacementChar
}
