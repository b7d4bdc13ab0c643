package text

import "strings"

// FileLine is Clean for a line of a file, a log or a program's output. Its tabs become spaces.
func FileLine(line string) string { return Clean(strings.ReplaceAll(line, "\t", "    ")) }

// DiffLines is FileLine for the lines of a diff. Where spaces would make a removed and an added
// line look the same, tabs are shown as \t.
func DiffLines(lines []string) []string {
	// spellings has the texts of the changed lines, by how such a line looks with its sign.
	spellings := map[string]string{}
	shown := make([]string, len(lines))
	for i, line := range lines {
		shown[i] = FileLine(line)
		if line != "" {
			spellings[shown[i]] = line[1:]
		}
	}

	opposite := map[byte]string{'+': "-", '-': "+"}
	for i, line := range lines {
		if line == "" || opposite[line[0]] == "" {
			continue
		}
		if other, found := spellings[opposite[line[0]]+shown[i][1:]]; found && other != line[1:] {
			shown[i] = Clean(line)
		}
	}
	return shown
}
