package sysctl

import "strings"

// Assigned returns the keys that a text sets by name. complete is false if it also has patterns or exemptions.
func Assigned(text string) (keys []string, complete bool) {
	complete = true
	for line := range strings.Lines(text) {
		switch s := parse(line); {
		case s.key == "":
		case !s.assigns || strings.ContainsAny(s.key, "*?["):
			complete = false
		default:
			keys = append(keys, s.key)
		}
	}
	return keys, complete
}
