package loginpath

import (
	"context"
	"slices"
	"strings"
)

// setting is one assignment in a unit's files.
type setting struct {
	section, key, value string
}

func (s setting) String() string { return s.key + "=" + s.value }

// settings are the assignments of a file in systemd's syntax and of its drop-ins, in order.
type settings []setting

// readUnit returns the settings that a unit has on disk, whether or not systemd has loaded them.
func readUnit(ctx context.Context, name string) settings {
	text, _ := output(ctx, "env", "SYSTEMCTL_INSTALL_CLIENT_SIDE=1", "systemctl", "cat", "--", name) // a missing unit has none
	return parseSettings(text)
}

// parseSettings applies the rule of lists to all keys: an empty value drops the earlier ones.
func parseSettings(text string) (all settings) {
	section := ""
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		line = strings.TrimSpace(line)
		key, value, isAssignment := strings.Cut(line, "=")
		switch {
		case line == "" || line[0] == '#' || line[0] == ';':
		case line[0] == '[':
			section = strings.Trim(line, "[]")
		case isAssignment:
			s := setting{section: section, key: strings.TrimSpace(key), value: strings.TrimSpace(value)}
			if s.value != "" {
				all = append(all, s)
				continue
			}
			all = slices.DeleteFunc(all, func(old setting) bool { return old.section == s.section && old.key == s.key })
		}
	}
	return all
}

// values returns the values of a key.
func (all settings) values(section, key string) (found []string) {
	for _, s := range all {
		if s.section == section && s.key == key {
			found = append(found, s.value)
		}
	}
	return found
}

// hasPrefixIn reports whether a text begins with one of some prefixes.
func hasPrefixIn(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

// isEnabled reports whether a unit starts at boot. A generator enables units at run time.
func isEnabled(ctx context.Context, unit string) bool {
	state, _ := output(ctx, "systemctl", "is-enabled", unit) // it fails for a disabled unit
	return strings.HasPrefix(state, "enabled")
}
