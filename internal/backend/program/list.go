package program

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/system/inventory"
)

// List describes how to find the instances of a type on a host.
type List struct {
	// Query names a query without slots.
	Query string `json:"query"`
	// Pattern matches the lines of its output that describe an instance. Its named groups are fields.
	Pattern string `json:"pattern"`
	// Name is the part of an id after the type, with a slot for each field.
	Name string `json:"name"`
	// Lists has the fields that collect the values of all lines with the same name, and Booleans those that are true or false.
	Lists    []string `json:"lists,omitempty"`
	Booleans []string `json:"booleans,omitempty"`
	// Integers has the fields that are integers.
	Integers []string `json:"integers,omitempty"`
	// AdoptOnly is set if comparisons and dry runs skip the list, because they see the same state in files.
	AdoptOnly bool `json:"adopt_only,omitempty"`
	// Server is a file whose absence means that the host has no instances. The default is the query's program.
	Server string `json:"server,omitempty"`
	// Omitted names a query without slots. Each line of its output describes something that the type cannot declare.
	Omitted string `json:"omitted,omitempty"`
	// Note is a comment for each adopted resource.
	Note string `json:"note,omitempty"`
}

func (s *Set) checkList() error {
	if s.List == nil {
		return nil
	}
	if !s.hasQueryWithoutSlots(s.List.Query) {
		return errors.New("query must name a query without slots")
	}
	if s.List.Omitted != "" && !s.hasQueryWithoutSlots(s.List.Omitted) {
		return errors.New("omitted must name a query without slots")
	}
	if _, err := regexp.Compile(s.List.Pattern); err != nil {
		return fmt.Errorf("pattern: %w", err)
	}
	named := slotsIn(s.List.Name)
	isUnknown := func(used slot) bool { return !slices.Contains(s.List.fields(), used.name) }
	if len(named) == 0 || slices.ContainsFunc(named, isUnknown) {
		return errors.New("name needs slots, and each must be a named group of pattern")
	}
	return nil
}

func (s *Set) hasQueryWithoutSlots(name string) bool {
	t, known := s.Queries[name]
	return known && slotsIn(strings.Join(t.texts(), "\n")) == nil
}

func (l *List) fields() []string {
	if l == nil {
		return nil
	}
	pattern, err := regexp.Compile(l.Pattern)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(pattern.SubexpNames()), func(name string) bool { return name == "" })
}

// Parse returns the instances in the output of the query, in its order. The list must have passed Set.Check.
func (l *List) Parse(typ, output string) []inventory.Instance {
	pattern := regexp.MustCompile(`^(?:` + l.Pattern + `)$`)
	var all []inventory.Instance
	positions := map[string]int{}
	for line := range strings.SplitSeq(output, "\n") {
		groups := pattern.FindStringSubmatch(line)
		if groups == nil {
			continue
		}
		name, _ := replaceSlots(l.Name, func(s slot) (string, error) { return groups[pattern.SubexpIndex(s.name)], nil })
		at, known := positions[name]
		if !known {
			at = len(all)
			positions[name] = at
			all = append(all, l.newInstance(typ, name))
		}
		for i := range all[at].Properties {
			property := &all[at].Properties[i]
			value := groups[pattern.SubexpIndex(property.Name)]
			if value != "" && !slices.Contains(property.Values, value) {
				property.Values = append(property.Values, value)
				slices.Sort(property.Values)
			}
		}
	}
	return all
}

func (l *List) newInstance(typ, name string) inventory.Instance {
	instance := inventory.Instance{Type: typ, Name: name, Server: l.Server}
	for _, field := range l.fields() {
		instance.Properties = append(instance.Properties, inventory.Property{Name: field})
	}
	return instance
}
