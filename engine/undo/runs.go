package undo

import (
	"slices"
	"strings"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// IsUndo reports whether a run took back the changes of another one.
func IsUndo(log *journal.Log) bool {
	return len(log.Items) > 0 && isOwn(log.Items[0].Role, undoing)
}

func isOwn(role, does string) bool {
	what, is := strings.CutPrefix(role, does)
	return is && slices.Contains(roles, what)
}

// List returns the runs of the journal, of which some are an undo or a cleanup.
func List(system fsys.ReadFS, stateDir string) ([]journal.Summary, error) {
	runs, err := journal.List(system, stateDir)
	for i, r := range runs {
		runs[i].Kind = KindOf(r)
	}
	return runs, err
}

// KindOf returns the kind of a run as List does.
func KindOf(r journal.Summary) string {
	for does, kind := range map[string]string{undoing: "undo", redoing: "undo", returning: "undo", cleaning: "cleanup"} {
		if isOwn(r.Role, does) {
			return kind
		}
	}
	return r.Kind
}

// TookBack reports whether a run was an undo, and a plan makes changes that it may have taken back.
func TookBack(log *journal.Log, types []drift.Type, plan *drift.Report) bool {
	f := factsOf(nil)
	undone := map[string]bool{}
	for _, it := range log.Items {
		undone[f.thingOf(it, types, false).place()] = true
	}
	return IsUndo(log) && slices.ContainsFunc(plan.Items, func(it drift.Item) bool {
		t := f.thingOf(it, types, false)
		return it.Severity == drift.SeverityDrift && (t.Kind == "" || undone[t.place()]) // an SSH key comes back with its whole file
	})
}
