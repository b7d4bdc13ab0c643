package readers

import (
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// This file compares how a test fails with the new files and with the old ones.

// quotedLines is the number of lines of a test's output that a message has at most.
const quotedLines = 5

var (
	// remark matches a line that a program marks as less than an error.
	remark = lazy.Regexp(`\[(?i:warn|warning|notice|note|info)\]|\b(?i:warning|notice|info):|\b(WARN|WARNING|NOTICE|INFO)\b|"level":"(warn|info)"`)
	// token matches the parts of a line that can contain digits. Its group has those that identify an error: paths, addresses, quoted
	// values and names. The others differ between two runs, as temporary files, times, process ids and line numbers do.
	token = lazy.Regexp(`/tmp/tmp\.\w+|0x[0-9a-f]+|\d+T\d+|(/[A-Za-z][^\s:]*|\d+(?:\.\d+){3}|[0-9a-f:]*::[0-9a-f:]+|["']\d+["']|[A-Za-z_][\w-]*)|\d+`)
	// absolutePath matches a path in a message. Its group is the path.
	absolutePath = lazy.Regexp(`(?:^|[\s"'(\[=])(/[^\s"':,;()\[\]]+)`)
)

// errorLines returns the lines of an output that may be errors. If all are marked as remarks, those are why the test failed.
func errorLines(output string) []string {
	lines := strings.FieldsFunc(output, func(r rune) bool { return r == '\n' || r == '\r' })
	errors := slices.DeleteFunc(slices.Clone(lines), func(line string) bool { return remark().MatchString(line) })
	if len(errors) == 0 {
		return lines
	}
	return errors
}

// identity returns what stays of a line when the same error occurs again, perhaps further down in its file.
func identity(line string) string {
	return strings.Join(strings.Fields(token().ReplaceAllString(line, "$1")), " ")
}

// newErrors returns the errors in the output of a failed test that an earlier output lacks, or has less often.
func newErrors(before, after string) []string {
	return newLines(errorLines(before), errorLines(after))
}

// newLines returns the messages that an earlier list lacks, or has less often.
func newLines(before, after []string) (added []string) {
	known := map[string]int{}
	for _, line := range before {
		known[identity(line)]++
	}
	for _, line := range after {
		id := identity(line)
		known[id]--
		if known[id] < 0 {
			added = append(added, line)
		}
	}
	return added
}

// against returns what a failed test has against a change, given how it ended without the change. It returns "" if that is nothing new.
func (o Outcome) against(before Outcome) string {
	if !before.Failed {
		return o.Text
	}
	added := newErrors(before.Output, o.Output)
	return strings.Join(added[:min(len(added), quotedLines)], "\n")
}

// blamesOtherFiles reports whether the errors of a validator name a file that it has found by itself, and none of the changed ones.
func blamesOtherFiles(output string, argv []string, changed map[string]bool) bool {
	commandLine := strings.Join(argv, " ")
	blames := false
	for _, line := range errorLines(output) {
		for _, match := range absolutePath().FindAllStringSubmatch(line, -1) {
			file := strings.TrimRight(match[1], ".")
			if changed[file] {
				return false
			}
			blames = blames || !strings.Contains(commandLine, file)
		}
	}
	return blames
}

// withoutChanges returns what makes a copy show the old files. A program that reads a whole directory must not see the staged ones there.
func withoutChanges(changes []PathChange) (unstaged []PathChange) {
	for _, c := range changes {
		if c.From != "" {
			unstaged = append(unstaged, PathChange{Path: c.From})
		}
	}
	return unstaged
}
