package overrides

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
)

// This file finds assignments in shell and environment files that replace a declared one,
// and containers that misread the quotes of an environment file.

// assigned returns the variable that a line assigns in the syntax of a shell or an environment file, and its value.
func assigned(line string) (name, value string) {
	name, value, found := strings.Cut(strings.TrimPrefix(strings.TrimRight(line, " \t\r\n"), "export "), "=")
	if !found || strings.Trim(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") != "" {
		return "", ""
	}
	return name, strings.Trim(value, `"'`)
}

// VariablesHost is a machine whose catalog declares lines.
type VariablesHost interface {
	livestate.Host
	// DeclaresLine reports whether some resource declares a line of a file that has a text.
	DeclaresLine(file string, text []byte, number int) bool
}

// VariableInLaterLine returns a warning if a declared line assigns a variable that a later line
// replaces. It quotes no value.
func VariableInLaterLine(h VariablesHost, res *drift.Resource) []drift.Reason {
	p := declares.Path(res)
	name, _ := assigned(res.Text("line"))
	if name == "" || slices.Contains(strings.Split(p, "/"), "crontabs") || strings.Contains(p, "/etc/cron") {
		return nil // in a table of cron, an assignment holds for the jobs up to the next one
	}

	text, err := h.ReadSettings(p)
	if err != nil {
		return nil // the resource reports it
	}
	lines := strings.Split(string(text), "\n")
	own := slices.Index(lines, res.Text("line"))
	if own < 0 {
		return nil
	}
	later := replacing(lines, own)
	if later == own {
		return nil
	}

	code := drift.Overridden
	switch {
	case h.DeclaresLine(p, text, later+1):
		code = drift.Overruled
	case slices.ContainsFunc(lines, isSection),
		slices.ContainsFunc(lines[own+1:later], func(line string) bool { return mayUse(line, name) }):
		code = drift.Uncertain
	}
	warning := fmt.Sprintf("a later line assigns %s again, and the last assignment wins; remove line %d of %s",
		name, later+1, p)
	return []drift.Reason{{Code: code, Text: warning}}
}

// replacing returns the index of the line that gives the variable of a line another value in the
// end. If there is none, it returns own.
func replacing(lines []string, own int) int {
	uncommented := func(line string) (name, value string) {
		line, _, _ = strings.Cut(line, " #")
		return assigned(line)
	}

	name, value := uncommented(lines[own])
	for i := len(lines) - 1; i > own; i-- {
		other, final := uncommented(lines[i])
		switch {
		case other != name || refersTo(lines[i], name):
		case final == value:
			return own
		default:
			return i
		}
	}
	return own
}

func refersTo(line, name string) bool {
	return strings.Contains(line, "$"+name) || strings.Contains(line, "${"+name)
}

// isSection reports whether a line begins a section of an INI file, in which a key may repeat.
func isSection(line string) bool {
	line = strings.TrimSpace(line)
	return strings.HasPrefix(line, "[") && !strings.HasPrefix(line, "[ ") && strings.HasSuffix(line, "]")
}

// mayUse reports whether a line can read a variable, or make the following lines conditional.
func mayUse(line, name string) bool {
	line = strings.TrimSpace(line)
	other, _ := assigned(strings.ToUpper(strings.TrimPrefix(line, "export ")))
	return line != "" && line[0] != '#' && (other == "" || refersTo(line, name))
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

// VariableInLaterFile returns a warning if a declared service reads an undeclared file after the
// resource's, which replaces one of its variables. It quotes no value.
func VariableInLaterFile(h livestate.Host, res *drift.Resource) string {
	units := sync.OnceValue(func() *unitfile.Finder { return livestate.DeclaredUnits(h) })
	for _, unit := range h.Resources() {
		kind, service := unit.Owned()
		if kind != drift.Unit {
			continue
		}
		later := environmentFilesAfter(units().Find(service), declares.Path(res))
		file, name := firstReplaced(h, declares.Path(res), later)
		if name != "" {
			return service + " reads " + file + " later, which replaces " + name +
				"; remove it there, or declare that file"
		}
	}
	return ""
}

// firstReplaced returns a variable of an environment file that gets another value in the end, and
// the undeclared one among some later files that sets it.
func firstReplaced(h livestate.Host, own string, later []string) (file, name string) {
	if len(later) == 0 {
		return "", ""
	}

	text, _ := h.ReadSettings(own) // the resource reports it
	open := envfile.Read(text).Vars
	for _, file := range slices.Backward(later) {
		text, err := h.ReadSettings(file)
		if err != nil {
			return "", "" // the check of the unit reports an input that cannot be read
		}

		vars := envfile.Read(text).Vars
		for _, name := range slices.Sorted(maps.Keys(vars)) {
			declared, isOpen := open[name]
			if isOpen && declared != vars[name] && h.Owner(file) == nil {
				return file, name
			}
			delete(open, name)
		}
	}
	return "", ""
}

// VariablesIn returns the variables that a file assigns. A missing file has none.
func VariablesIn(h livestate.Host, file string) (map[string]string, error) {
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
