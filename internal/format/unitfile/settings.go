package unitfile

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"
)

// Setting is one assignment in a file.
type Setting struct{ File, Section, Key, Value string }

func (s Setting) String() string { return s.Key + "=" + s.Value }

// Settings are assignments in the order in which systemd reads them, including the empty ones.
type Settings []Setting

// blanks are the characters that systemd strips from lines, keys and values.
const blanks = " \t\r\n"

// Parse returns the assignments of a file in systemd's syntax, see systemd.syntax(7). As for systemd, a line without an equals sign is
// ignored, and a broken section header ends the file.
func Parse(file string, text []byte) (all Settings) {
	section := ""
	for _, line := range logicalLines(string(text)) {
		line = strings.Trim(line, blanks)
		if strings.HasPrefix(line, "[") {
			if !strings.HasSuffix(line, "]") {
				break
			}
			section = line[1 : len(line)-1]
			continue
		}
		key, value, assigns := strings.Cut(line, "=")
		if assigns && key != "" {
			all = append(all, Setting{File: file, Section: section, Key: strings.Trim(key, blanks), Value: strings.Trim(value, blanks)})
		}
	}
	return all
}

// logicalLines drops comments, and joins each line that ends in a backslash to the next one. A comment neither ends a continuation nor
// begins one.
func logicalLines(text string) (lines []string) {
	text = strings.TrimPrefix(text, "\ufeff")
	text = strings.ReplaceAll(text, "\r\n", "\n")
	text = strings.ReplaceAll(text, "\r", "\n")
	var joined strings.Builder
	for line := range strings.SplitSeq(text, "\n") {
		if isComment(line) {
			continue
		}
		backslashes := len(line) - len(strings.TrimRight(line, `\`))
		continues := backslashes%2 == 1
		if continues {
			joined.WriteString(line[:len(line)-1] + " ")
			continue
		}
		lines = append(lines, joined.String()+line)
		joined.Reset()
	}
	return append(lines, joined.String())
}

func isComment(line string) bool {
	line = strings.TrimLeft(line, blanks)
	return strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";")
}

// dependencies are the keys of the section Unit that can only be added to. systemd ignores an empty assignment to one of them.
var dependencies = []string{
	"Wants", "Requires", "Requisite", "BindsTo", "PartOf", "Upholds", "Conflicts", "Before", "After", "OnFailure", "OnSuccess",
	"PropagatesReloadTo", "ReloadPropagatedFrom", "PropagatesStopTo", "StopPropagatedFrom", "JoinsNamespaceOf", "RequiresMountsFor",
	"WantsMountsFor",
}

// sharedLists are the lists to which several keys add. An empty assignment to any of these keys empties the whole list.
var sharedLists = []struct {
	section  string
	prefixes []string
}{
	{"Unit", []string{"Condition"}},
	{"Unit", []string{"Assert"}},
	{"Socket", []string{"Listen"}},
	{"Timer", []string{"OnActiveSec", "OnBootSec", "OnStartupSec", "OnUnitActiveSec", "OnUnitInactiveSec", "OnCalendar"}},
	{"Path", []string{"Path", "DirectoryNotEmpty"}},
}

// resets reports whether an empty assignment drops an earlier one.
func (s Setting) resets(earlier Setting) bool {
	isDependency := s.Section == "Unit" && slices.Contains(dependencies, s.Key)
	if s.Section != earlier.Section || isDependency {
		return false
	}
	for _, list := range sharedLists {
		if list.section == s.Section && s.KeyBegins(list.prefixes...) {
			return earlier.KeyBegins(list.prefixes...)
		}
	}
	return s.Key == earlier.Key
}

// KeyBegins reports whether the key begins with one of some prefixes.
func (s Setting) KeyBegins(prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(s.Key, prefix) })
}

// InEffect returns the assignments without the empty ones, and without those that an empty one has reset.
func (all Settings) InEffect() (kept Settings) {
	for _, s := range all {
		if s.Value == "" {
			kept = slices.DeleteFunc(kept, s.resets)
		} else {
			kept = append(kept, s)
		}
	}
	return kept
}

// Values returns the values of a key that are in effect.
func (all Settings) Values(section, key string) (values []string) {
	wanted := Setting{Section: section, Key: key}
	for _, s := range all {
		switch {
		case s.Value == "" && s.resets(wanted):
			values = nil
		case s.Value != "" && s.Section == section && s.Key == key:
			values = append(values, s.Value)
		}
	}
	return values
}

// Last returns the value of a key that takes only one, or "".
func (all Settings) Last(section, key string) string {
	values := all.Values(section, key)
	if len(values) == 0 {
		return ""
	}
	return values[len(values)-1]
}

// Words returns the words of all values of a key.
func (all Settings) Words(section, key string) (words []string) {
	for _, value := range all.Values(section, key) {
		words = append(words, Words(value)...)
	}
	return words
}

// Triggers returns the unit that a timer, a path unit or a socket starts, and "" for other units.
func (all Settings) Triggers(unitName string) string {
	suffix := path.Ext(unitName)
	if !slices.Contains([]string{".timer", ".path", ".socket"}, suffix) {
		return ""
	}

	all = all.Expand(unitName)
	namesake := strings.TrimSuffix(unitName, suffix) + ".service"
	return cmp.Or(all.Last("Timer", "Unit"), all.Last("Path", "Unit"), all.Last("Socket", "Service"), namesake)
}

// Expand resolves the specifiers that follow from the name of a system unit. more has further pairs of a specifier and its value. Other
// specifiers stay as they are.
func (all Settings) Expand(unitName string, more ...string) Settings {
	n := parseName(unitName)
	pairs := []string{
		"%%", "%", "%n", unitName, "%N", strings.TrimSuffix(unitName, n.suffix), "%p", n.prefix,
		"%i", n.instance, "%I", unit.UnitNameUnescape(n.instance),
		"%t", "/run", "%S", "/var/lib", "%C", "/var/cache", "%L", "/var/log", "%E", "/etc", "%T", "/tmp",
		"%h", "/root", "%u", "root", "%U", "0",
	}
	specifiers := strings.NewReplacer(append(pairs, more...)...)
	expanded := slices.Clone(all)
	for i, s := range expanded {
		if strings.Contains(s.Value, "%") {
			expanded[i].Value = specifiers.Replace(s.Value)
		}
	}
	return expanded
}
