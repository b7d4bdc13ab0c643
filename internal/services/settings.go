package services

import (
	"maps"
	"slices"
	"strings"
)

// ChangedSettings returns the names of the settings whose last value differs between two files of "name = value" lines, in lower case.
func ChangedSettings(before, after string) []string {
	old, changed := lastValues(before), lastValues(after)
	for name, value := range old {
		if next, stays := changed[name]; stays && next == value {
			delete(changed, name)
		} else {
			changed[name] = value
		}
	}
	return slices.Sorted(maps.Keys(changed))
}

// lastValues disregards comments, quotes and spaces. The equals sign is optional, as it is for PostgreSQL.
func lastValues(text string) map[string]string {
	values := map[string]string{}
	for _, words := range statements(text) {
		values[strings.ToLower(words[0])] = strings.Join(words[1:], " ")
	}
	return values
}
