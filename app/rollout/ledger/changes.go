package ledger

import (
	"cmp"
	"path"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// This file says what a run has changed, and how it has ended.

// change is an item of a run that has had an effect, with the paths of its effects.
type change struct {
	drift.Item
	paths []string
}

// changes returns the items that have had an effect.
func (r Run) changes() (changes []change) {
	paths := map[int][]string{}
	hasEffect := map[int]bool{}
	for _, record := range r.log.Records {
		if record.Effect == nil {
			continue
		}
		hasEffect[record.Effect.Item] = true
		if path.IsAbs(record.Effect.Target) {
			paths[record.Effect.Item] = append(paths[record.Effect.Item], record.Effect.Target)
		}
	}

	for i, it := range r.log.Items {
		if hasEffect[i] {
			changes = append(changes, change{it, paths[i]})
		}
	}
	return changes
}

// subjectOf returns a name for what an item is about that is the same in an apply and in its undo.
func subjectOf(it drift.Item) string {
	declared := canonical.Members(it.Declared)
	isOfUser := declared.Text("user") != "" // two users may have keys of the same name
	if declared.Text("path") == "" && declared.Text("name") != "" && !isOfUser {
		return it.Resource.Type + ":" + declared.Text("name")
	}
	return cmp.Or(declared.Text("path"), it.Resource.ID)
}

// isAction reports whether an item starts, stops or runs something, and so writes no file or version.
func isAction(it drift.Item) bool {
	return slices.Contains([]drift.Verb{drift.Start, drift.Stop, drift.Run}, it.Action.Verb)
}

// outages returns the services that the run has brought down.
func (r Run) outages() []string {
	if r.log.After == nil || r.log.After.Verdict == nil {
		return nil
	}
	return r.log.After.Verdict.Outages
}

// hasConverged reports whether the run has brought the whole host into sync, and is in effect.
func (r Run) hasConverged() bool {
	isWhole := r.Kind == "apply" && len(r.log.Start.Only)+len(r.log.Start.Skip) == 0
	return isWhole && r.succeeded && r.UndoneBy == ""
}

// hasFailed reports whether a run has failed by itself, or later in a way from which the host has
// not recovered, as in its soak.
func (j Journal) hasFailed(r Run) bool {
	failures, _ := Store{Dir: string(j), Host: r.log.Start.Host}.Read() // the journal alone then decides
	isOfRun := func(f Failure) bool { return f.Rollout == r.Rollout }
	return !r.succeeded || slices.ContainsFunc(failures.Of(r.log.Start.Host).Where(State.IsUnwell), isOfRun)
}
