// Package variables finds assignments in shell and environment files that replace a declared one.
package variables

import (
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/backend/livestate"
	"gyrum.ai/engine/internal/manifest/declares"
	"gyrum.ai/internal/unitfile"
)

// assigned returns the variable that a line assigns in the syntax of a shell or an environment file, and its value.
func assigned(line string) (name, value string) {
	name, value, found := strings.Cut(strings.TrimPrefix(strings.TrimRight(line, " \t\r\n"), "export "), "=")
	if !found || strings.Trim(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") != "" {
		return "", ""
	}
	return name, strings.Trim(value, `"'`)
}

// LaterLine returns a warning if a declared line assigns a variable that a later line replaces, or "". It quotes no value.
func LaterLine(h livestate.Host, res *drift.Resource) string {
	name, value := assigned(res.Text("line"))
	if name == "" {
		return ""
	}
	text, err := h.ReadSettings(declares.Path(res))
	if err != nil {
		return "" // the resource reports it
	}
	lines := strings.Split(string(text), "\n")
	own := slices.Index(lines, res.Text("line"))
	if own < 0 || slices.Contains(strings.Split(declares.Path(res), "/"), "crontabs") || strings.Contains(declares.Path(res), "/etc/cron") {
		return "" // in a table of cron, an assignment holds for the jobs up to the next one
	}
	for _, line := range slices.Backward(lines[own+1:]) {
		other, final := assigned(line)
		if other != name {
			continue
		}
		extends := strings.Contains(final, "$"+name) || strings.Contains(final, "${"+name)
		if final == value || extends {
			return ""
		}
		return "a later line assigns " + name + " again, and the last assignment wins; remove it, or add a match that covers it"
	}
	return ""
}

// environmentFilesAfter returns the environment files that a unit reads after one of them.
func environmentFilesAfter(unit unitfile.Unit, file string) (later []string) {
	settings, err := unit.Settings()
	if err != nil {
		return nil // the check of the unit reports files that cannot be read
	}
	isAfter := false
	for _, value := range settings.Values("Service", "EnvironmentFile") {
		value = strings.TrimPrefix(value, "-")
		if isAfter {
			later = append(later, value)
		}
		isAfter = isAfter || value == file
	}
	return later
}

// LaterFile returns a warning if a declared service reads an undeclared file after the resource's, which replaces one of its
// variables. It quotes no value.
func LaterFile(h livestate.Host, res *drift.Resource) string {
	units := sync.OnceValue(func() *unitfile.Finder { return livestate.DeclaredUnits(h) })
	for _, unit := range h.Resources() {
		kind, service := unit.Owned()
		if kind != drift.Unit {
			continue
		}
		for _, file := range environmentFilesAfter(units().Find(service), declares.Path(res)) {
			if h.Owner(file) != nil {
				continue // the catalog intends the override
			}
			own, err := In(h, declares.Path(res))
			if err != nil {
				return "" // the resource reports it
			}
			later, err := In(h, file)
			if err != nil {
				continue // the check of the unit reports an input that cannot be read
			}
			var replaced []string
			for name, value := range later {
				if declared, found := own[name]; found && declared != value {
					replaced = append(replaced, name)
				}
			}
			if len(replaced) > 0 {
				return service + " reads " + file + " later, which replaces " + slices.Min(replaced) + "; remove it there, or declare that file"
			}
		}
	}
	return ""
}

// In returns the variables that a file assigns. A missing file has none.
func In(h livestate.Host, file string) (map[string]string, error) {
	text, err := h.ReadSettings(file)
	if err != nil {
		return nil, err
	}
	all := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if name, value := assigned(line); name != "" {
			all[name] = value
		}
	}
	return all, nil
}
