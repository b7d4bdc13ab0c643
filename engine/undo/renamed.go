package undo

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/unitfile"
)

// isRenamed reports whether a run has started a unit that does the work of one which it has pruned.
func (f *facts) isRenamed(pruned *thing, all []*thing, contents Copies) bool {
	for _, t := range all {
		if t.pruned && t.Name == strings.TrimSuffix(pruned.Name, ".service")+".socket" {
			return false // the socket returns, and would start the service without a record
		}
	}

	work := serviceSection(f.unitsBefore(all, contents), pruned.Name)
	for _, t := range all {
		isStarted := t.Kind == drift.Unit && !t.wasActive() && !t.failed
		if isStarted && len(work) > 0 && slices.Equal(work, serviceSection(f.unitFinder(), t.Name)) {
			runs, err := f.runs(t.Name)
			return err == nil && runs
		}
	}
	return false
}

// unitsBefore finds units in the files that a run has found, since it may have removed them.
func (f *facts) unitsBefore(all []*thing, contents Copies) *unitfile.Finder {
	source := f.unitSource()
	for _, t := range all {
		source.Declared = append(source.Declared, t.Name)
	}

	source.Read = func(file string) ([]byte, error) {
		for _, t := range all {
			if t.Name == file && t.OldContent() != "" {
				var text bytes.Buffer
				_, err := contents(t.OldContent(), &text)
				return text.Bytes(), err
			}
		}
		return f.read(file)
	}
	return unitfile.NewFinder(source)
}

// serviceSection returns the [Service] section of a unit, or of the service that a timer starts. It
// is sorted, and lacks the name in the log.
func serviceSection(units *unitfile.Finder, name string) (lines []string) {
	settings, _ := units.Find(name).Settings() // an unreadable unit equals no other
	if job, isTimer := strings.CutSuffix(name, ".timer"); isTimer {
		name = cmp.Or(settings.Expand(name).Last("Timer", "Unit"), job+".service")
		settings, _ = units.Find(name).Settings()
	}

	for _, s := range settings.Expand(name).InEffect() {
		if s.Section == "Service" && s.Key != "SyslogIdentifier" {
			lines = append(lines, s.Key+"="+s.Value)
		}
	}
	slices.Sort(lines)
	return lines
}
