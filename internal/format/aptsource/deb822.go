package aptsource

import (
	"iter"
	"strings"
)

// This file parses the stanzas of dpkg and apt; see deb822(5).

// Stanzas yields the fields of each stanza by their names in lower case. The lines of a value are trimmed and joined by newlines.
func Stanzas(text string) iter.Seq[map[string]string] {
	return func(yield func(map[string]string) bool) {
		fields, last := map[string]string{}, ""
		for line := range strings.Lines(text + "\n\n") {
			switch trimmed := strings.TrimSpace(line); {
			case line[0] == '#':
			case trimmed == "":
				if len(fields) > 0 && !yield(fields) {
					return
				}
				fields, last = map[string]string{}, ""
			case line[0] == ' ' || line[0] == '\t':
				fields[last] += "\n" + trimmed
			default:
				name, value, _ := strings.Cut(line, ":")
				last = strings.ToLower(name)
				fields[last] = strings.TrimSpace(value)
			}
		}
	}
}

// PackageNames returns the package names in fields such as Depends, without versions and
// architectures.
func PackageNames(values ...string) (names []string) {
	for relation := range strings.FieldsFuncSeq(strings.Join(values, ","), func(r rune) bool { return r == ',' || r == '|' }) {
		relation = strings.TrimSpace(relation) + " "
		if end := strings.IndexAny(relation, " \n(:"); end > 0 {
			names = append(names, relation[:end])
		}
	}
	return names
}
