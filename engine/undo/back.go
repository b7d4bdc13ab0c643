package undo

import (
	"slices"
	"strings"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

// IsReturn reports whether a run has only put back what a failed apply had pruned. It counts as a part of that apply.
func IsReturn(r journal.Summary) bool { return isOwn(r.Role, returning) }

// Return describes a catalog that puts back what a failed apply has pruned.
type Return struct {
	*Result
	// Revoked lists what stays away because it may admit somebody.
	Revoked []string
}

// WriteReturn is like WriteUndo, for only what the run has pruned. Access does not return.
func (a Applied) WriteReturn(dir string, log *journal.Log, contents Copies, unchanged Unchanged) (*Return, error) {
	if err := checkStart(log); err != nil {
		return nil, err
	}
	f, types := a.facts(), a.Types()
	defer f.hold()()
	back := &Return{Result: &Result{Host: log.Start.Host, does: returning}}
	all := f.thingsOf(log, types, false, back.Result)
	keyFiles := f.keyFilesOf(log, types)
	startsProgram := func(t *thing) bool { return t.Kind == drift.Unit && t.isNew() }
	hasNewVersion := slices.ContainsFunc(all, (*thing).isDelivered) && slices.ContainsFunc(all, startsProgram)

	var pruned, readers []*thing
	for _, t := range all {
		switch {
		case !t.pruned && t.Kind == drift.Unit:
			t.mustRun = t.wasActive()
			readers = append(readers, t)
		case !t.pruned && !t.takenBack && t.isNew() && t.isInPlaceOfPruned(all):
			pruned = append(pruned, t)
		case !t.pruned || t.takenBack:
		case t.revokes(keyFiles, a.StateDir) || t.wasAllowList(a.StateDir):
			back.Revoked = append(back.Revoked, t.String())
		case t.Kind == drift.Unit && hasNewVersion:
			back.Impossible = append(back.Impossible, t.String()+": it may run an earlier version of a program that has converted its data")
		default:
			pruned = append(pruned, t)
		}
	}

	// systemd has stopped those that require a pruned unit.
	for _, name := range a.dependentsOf(pruned, log, types) {
		runs, err := f.runs(name)
		if err == nil && !runs {
			back.outages = append(back.outages, name)
		}
	}
	return back, back.write(f, dir, "What the failed run "+log.RunID+" has pruned.", pruned, readers, contents, unchanged)
}

// StartedBy returns the units that a unit triggers or pulls in.
func (a Applied) StartedBy(name string) []string {
	settings, _ := a.facts().unitFinder().Find(name).Settings() // an unreadable unit cannot return
	started := strings.Fields(settings.Triggers(name))
	for _, key := range []string{"Requires", "Wants", "BindsTo", "Upholds"} {
		started = append(started, settings.Expand(name).Words("Unit", key)...)
	}
	return started
}

// dependentsOf returns the units in a run's plan that were running, are meant to run, and still
// pull in one of the pruned things.
func (a Applied) dependentsOf(things []*thing, log *journal.Log, types []drift.Type) (names []string) {
	f := a.facts()
	for _, it := range log.Items {
		unit := f.thingOf(it, types, false)
		isMeantToRun := unit.Kind == drift.Unit && unit.resource().Text("state") == "started"
		isPulledIn := func(t *thing) bool { return t.wasActive() && slices.Contains(a.StartedBy(unit.Name), t.Name) }
		if isMeantToRun && drift.IsRunning(log.Before(it.Resource.ID)) && slices.ContainsFunc(things, isPulledIn) {
			names = append(names, unit.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// wasAllowList reports whether a file did nothing but admit clients to nginx or Apache.
func (t *thing) wasAllowList(stateDir string) bool {
	if t.OldContent() == "" || t.isDownload() {
		return false
	}

	old, _, _ := t.contents(stateDir) // a content that cannot be read cannot return either
	lines := entriesOf(old)
	for _, line := range lines {
		if !strings.HasPrefix(line, "allow ") && !strings.HasPrefix(line, "Require ip ") {
			return false
		}
	}
	return len(lines) > 0
}
