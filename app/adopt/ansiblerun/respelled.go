package ansiblerun

import (
	"slices"
	"strings"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

var assignment = lazy.Regexp(`(?m)^([^#;=\n]*?)[ \t]*=[ \t]*`)

// entriesOf returns the lines of a file without comments, and with single spaces.
func entriesOf(content string) (entries []string) {
	for line := range strings.Lines(content) {
		if words := strings.Fields(line); len(words) > 0 && words[0][0] != '#' && words[0][0] != ';' {
			entries = append(entries, strings.Join(words, " "))
		}
	}
	return entries
}

// meaning returns the entries of a respelled file in a form that is the same for Ansible and gyrum.
func meaning(path, content string) []string {
	switch {
	case subpath.Within(path, crontab.UserDir): // a moved job has a copy of the variables
		_, others := cronVariables(content)
		return entriesOf(others)
	case path == fstab:
		entries := entriesOf(content)
		for i, entry := range entries {
			entries[i] += strings.Repeat(" 0", max(0, 6-len(strings.Fields(entry))))
		}
		// systemd orders mounts by their paths, so only the order for one mount point counts.
		slices.SortStableFunc(entries, func(a, b string) int { return strings.Compare(strings.Fields(a)[1], strings.Fields(b)[1]) })
		return entries
	}
	var entries []string
	section := ""
	for _, entry := range entriesOf(assignment().ReplaceAllString(content, "$1=")) {
		if entry[0] == '[' {
			section = entry + " "
		} else {
			entries = append(entries, section+entry)
		}
	}
	if section != "" { // Ansible puts a new key in the place of its comment
		slices.SortStableFunc(entries, func(a, b string) int { return strings.Compare(strings.Split(a, "=")[0], strings.Split(b, "=")[0]) })
	}
	return entries
}

// entriesDiffer reports whether a respelled file means something else in the second copy.
func (d *deriver) entriesDiffer(path string, second *recording) bool {
	moved := entriesOf(strings.Join(d.moved[path], "\n"))
	first := slices.DeleteFunc(meaning(path, string(d.Contents[path])), func(entry string) bool { return slices.Contains(moved, entry) })
	return !slices.Equal(first, meaning(path, string(second.Contents[path])))
}
