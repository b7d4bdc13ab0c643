package undo

import (
	"bytes"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/unitfile"
)

// needlessUnits returns the pruned units that need not return, each with the reason.
// dependents are the declared units that still need a pruned one.
func (f *facts) needlessUnits(log *journal.Log, all []*thing, dependents []string, contents Copies) map[string]string {
	before := f.unitsBefore(all, contents)
	needless := map[string]string{}
	returning := slices.Clone(dependents)
	for _, t := range all {
		switch {
		case !t.pruned || t.Kind != drift.Unit:
		case f.hasNewWorker(all, serviceSection(before, t.Name)):
			needless[t.Name] = "a new unit with the same [Service] section runs"
		case isFinishedJob(before, t.Name) && !hasMissedStart(log):
			needless[t.Name] = "it is a oneshot service, and a start would repeat its command"
		default:
			returning = append(returning, t.Name)
		}
	}

	// systemd would start these anyway. Without a record of that, no later apply would stop them.
	for i := 0; i < len(returning); i++ {
		for _, name := range startedBy(before, returning[i]) {
			if needless[name] != "" {
				delete(needless, name)
				returning = append(returning, name)
			}
		}
	}
	return needless
}

// hasNewWorker reports whether a newly started unit with this [Service] section runs.
func (f *facts) hasNewWorker(all []*thing, work []string) bool {
	for _, t := range all {
		isStarted := t.Kind == drift.Unit && !t.wasActive() && !t.failed
		isEqual := isStarted && len(work) > 0 && slices.Equal(work, serviceSection(f.unitFinder(), t.Name))
		if !isEqual {
			continue
		}

		runs, err := f.runs(t.Name)
		if err == nil && runs {
			return true
		}
	}
	return false
}

// startedBy returns the units that a unit triggers or pulls in.
func startedBy(units *unitfile.Finder, name string) []string {
	settings, _ := units.Find(name).Settings() // an unreadable unit cannot return
	started := []string{settings.Triggers(name)}
	for _, key := range []string{"Requires", "Wants", "BindsTo", "Upholds"} {
		started = append(started, settings.Expand(name).Words("Unit", key)...)
	}
	return started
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
	if strings.HasSuffix(name, ".timer") {
		name = settings.Triggers(name)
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
