package sysctl

import (
	"maps"
	"slices"
	"strings"
)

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

// ChangedKeys returns the keys and patterns for which two texts have different last lines, sorted.
func ChangedKeys(before, after string) []string {
	old := lastSettings(before)
	changed := lastSettings(after)
	for key, s := range old {
		if changed[key] == s {
			delete(changed, key)
		} else {
			changed[key] = s
		}
	}
	return slices.Sorted(maps.Keys(changed))
}

// Keys returns the set of the keys and patterns that a text has.
func Keys(text string) map[string]bool {
	keys := map[string]bool{}
	for key := range lastSettings(text) {
		keys[key] = true
	}
	return keys
}

func lastSettings(text string) map[string]setting {
	last := map[string]setting{}
	for line := range strings.Lines(text) {
		s := parse(line)
		if s.key != "" {
			last[s.key] = s
		}
	}
	return last
}
