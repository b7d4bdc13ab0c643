// Package systemctl parses what systemctl prints about units. It runs nothing.
package systemctl

import (
	"fmt"
	"strings"
)

// NoManager is the error of a query where no systemd manages the root directory, as in most containers. Its text is the reason.
type NoManager string

func (e NoManager) Error() string { return string(e) }

// IsActive reports whether an ActiveState is one for which systemctl is-active succeeds.
func IsActive(state string) bool {
	return state == "active" || state == "reloading" || state == "refreshing"
}

// Properties is what systemctl show prints for one unit. A property such as ExecStart can have several values.
type Properties map[string][]string

// Get returns the values of a property, separated by spaces.
func (p Properties) Get(name string) string { return strings.Join(p[name], " ") }

// ParseShow returns the properties of each unit in the output of systemctl show. It omits empty values. If a line is malformed, it
// returns the rest and an error.
func ParseShow(text string) ([]Properties, error) {
	var units []Properties
	var current Properties
	var firstErr error
	for line := range strings.SplitSeq(text, "\n") {
		name, value, isProperty := strings.Cut(line, "=")
		switch {
		case line == "":
			current = nil
		case isProperty:
			if current == nil {
				current = Properties{}
				units = append(units, current)
			}
			if value != "" {
				current[name] = append(current[name], value)
			}
		case firstErr == nil:
			firstErr = malformed("show", line)
		}
	}
	return units, firstErr
}

// UnitFile is a line of systemctl list-unit-files.
type UnitFile struct {
	// State is the property UnitFileState, such as enabled or static.
	Name, State string
}

// ParseUnitFiles parses the output of systemctl list-unit-files --no-legend --full, with errors like those of ParseShow.
func ParseUnitFiles(text string) ([]UnitFile, error) {
	rows, err := parseRows("list-unit-files", text, 2)
	var files []UnitFile
	for _, row := range rows {
		files = append(files, UnitFile{Name: row[0], State: row[1]})
	}
	return files, err
}

// Loaded is a line of systemctl list-units.
type Loaded struct{ Name, ActiveState, SubState string }

// ParseLoaded parses the output of systemctl list-units --no-legend --plain --full, with errors like those of ParseShow.
func ParseLoaded(text string) ([]Loaded, error) {
	rows, err := parseRows("list-units", text, 4)
	var units []Loaded
	for _, row := range rows {
		units = append(units, Loaded{Name: row[0], ActiveState: row[2], SubState: row[3]})
	}
	return units, err
}

func parseRows(command, text string, columns int) ([][]string, error) {
	var rows [][]string
	var firstErr error
	for line := range strings.SplitSeq(text, "\n") {
		fields := strings.Fields(line)
		switch {
		case len(fields) == 0:
		case len(fields) >= columns && strings.Contains(fields[0], "."):
			rows = append(rows, fields)
		case firstErr == nil:
			firstErr = malformed(command, line)
		}
	}
	return rows, firstErr
}

func malformed(command, line string) error {
	return fmt.Errorf("systemctl %s printed a line of an unknown form: %.80q", command, line)
}
