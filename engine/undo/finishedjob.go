package undo

import (
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/unitfile"
)

// isFinishedJob reports whether a unit is a command, such as an import, that a start would repeat.
// One with ExecStop, such as a wrapper of Compose, keeps something running.
func isFinishedJob(units *unitfile.Finder, name string) bool {
	settings, _ := units.Find(name).Settings() // an unreadable unit cannot return
	return settings.Last("Service", "Type") == "oneshot" && settings.Last("Service", "ExecStop") == ""
}

// hasMissedStart reports whether a unit or a project that a run was to start may not run.
func hasMissedStart(log *journal.Log) bool {
	if log.After == nil {
		return true
	}

	for _, it := range log.Items {
		state := canonical.Members(it.Declared).Text("state")
		was := canonical.Members(log.Before(it.Resource.ID))
		wasToStart := state == "started" && string(was.Get("active")) != "true" ||
			state == "up" && was.Text("state") != "up"
		isLeft := func(left drift.Item) bool {
			return left.Resource.ID == it.Resource.ID && left.Severity != drift.SeverityWarn
		}
		if wasToStart && slices.ContainsFunc(log.After.Items, isLeft) {
			return true
		}
	}
	return false
}
