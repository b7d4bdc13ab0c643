package undo

import "fmt"

// Stay is something that a cleanup leaves in place.
type Stay struct{ Name, Why string }

// Stays is a list of those.
type Stays []Stay

func (s *Stays) add(name, why string) { *s = append(*s, Stay{Name: name, Why: why}) }

// Lines returns the list as text that has each reason once.
func (s Stays) Lines() (lines []string) {
	var reasons []string
	names := map[string][]string{}
	for _, stay := range s {
		if names[stay.Why] == nil {
			reasons = append(reasons, stay.Why)
		}
		names[stay.Why] = append(names[stay.Why], stay.Name)
	}

	for _, why := range reasons {
		if len(names[why]) == 1 {
			lines = append(lines, names[why][0]+": "+why)
			continue
		}

		lines = append(lines, fmt.Sprintf("each of these %d, because %s:", len(names[why]), why))
		for _, name := range names[why] {
			lines = append(lines, "  "+name)
		}
	}
	return lines
}
