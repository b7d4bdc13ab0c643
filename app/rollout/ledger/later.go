package ledger

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sync"
	"time"

	"gyrum.ai/app/rollout/updated"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// This file compares a plan with the runs that have changed the same things.

// LaterWork describes the changes of later successful runs that the undo of a run would discard,
// and those of later failed runs that it would leave. plan returns the actions of that undo, and is
// called only if there is a later run.
func (j Journal) LaterWork(id string, plan func() []drift.Item) (discarded, left []string, err error) {
	reverting := sync.OnceValue(func() map[string]drift.Item { return bySubject(plan()) })

	isCompleted := false // a later apply has finished what a failed one had begun
	_, err = j.find(func(r Run) bool {
		if r.ID <= id {
			return true
		}
		hasSucceeded := !j.hasFailed(r)
		isCompleted = isCompleted || hasSucceeded && r.hasConverged()
		undoes := r.log.Start.Origin.Undoes
		goesFurtherBack := undoes != "" && undoes < id
		isInEffect := r.UndoneBy == "" && (r.Kind != "undo" || goesFurtherBack)
		if !isInEffect {
			return false
		}

		isWork := hasSucceeded || isCompleted
		for _, c := range r.changes() {
			line := cmp.Or(c.Pruned, c.Resource.ID) + ", " + r.author()
			isReverted := c.isRevertedBy(reverting()) || c.losesAccountBy(reverting())
			declaresNothingNew := c.Origin == drift.OriginHost || c.Action.Verb == drift.Run
			switch {
			case declaresNothingNew:
			case isWork && isReverted:
				discarded = append(discarded, line+c.exposureBy(reverting()))
			case !isWork && !isReverted && !isAction(c.Item):
				left = append(left, line)
			}
		}
		return false
	})
	return slices.Compact(discarded), slices.Compact(left), err
}

func bySubject(actions []drift.Item) map[string]drift.Item {
	indexed := map[string]drift.Item{}
	for _, it := range actions {
		indexed[subjectOf(it)] = it
	}
	return indexed
}

// isRevertedBy reports whether one of some actions, by subjectOf, takes a change back.
func (c change) isRevertedBy(actions map[string]drift.Item) bool {
	updatesImage := func(it drift.Item) bool { return len(updated.Projects([]drift.Item{it}, nil)) > 0 }
	for _, subject := range append(c.paths, subjectOf(c.Item)) {
		action, ok := actions[subject]
		bothStart := action.Action.Verb == drift.Start && c.Action.Verb == drift.Start
		if ok && (!bothStart || updatesImage(action) && updatesImage(c.Item)) {
			return true
		}
	}
	return false
}

// losesAccountBy reports whether one of some actions removes the user or the group of a change.
func (c change) losesAccountBy(actions map[string]drift.Item) bool {
	declared := canonical.Members(c.Declared)
	accounts := []string{
		"user:" + declared.Text("user"), "user:" + declared.Text("owner"), "group:" + declared.Text("group"),
	}
	for _, account := range accounts {
		if actions[account].Action.Verb == drift.Remove {
			return true
		}
	}
	return false
}

// exposureBy returns a warning if one of some actions keeps what a change has written, and only
// restores the mode or the owner of its file. Otherwise, it returns "".
func (c change) exposureBy(actions map[string]drift.Item) string {
	isAboutAccess := func(it drift.Item) bool { return it.Action.Verb == drift.Chmod || it.Action.Verb == drift.Chown }
	if isAboutAccess(actions[subjectOf(c.Item)]) && !isAboutAccess(c.Item) {
		return " (its text stays, but the earlier mode or owner may reveal a secret in it)"
	}
	return ""
}

// author says who has made the run, and from which commit.
func (r Run) author() string {
	start := r.log.Start
	who := cmp.Or(start.Confirmed.People, start.Confirmed.SudoUser, start.Confirmed.User, "somebody")
	if claim := start.Confirmed.ClaimClause(); claim != "" {
		who += claim + ","
	}
	text := fmt.Sprintf("by %s in the %s %s", who, r.Kind, r.Identity())
	if start.Catalog.Revision != "" {
		text += fmt.Sprintf(", from commit %.7s", start.Catalog.Revision)
	}
	return text
}

// UndoneIn returns the resources in which a plan repeats a change that was undone, and the time of
// that undo. It looks no further back than the last apply that has converged.
func (j Journal) UndoneIn(plan []drift.Item) (ids []string, at time.Time) {
	declared := map[string][]byte{}
	for _, it := range plan {
		mayHaveNewSecret := len(it.Bound) > 0
		if it.Origin != drift.OriginHost && it.Action.Verb != drift.Noop && !isAction(it) && !mayHaveNewSecret {
			declared[it.Resource.ID] = it.Declared
		}
	}
	if len(declared) == 0 {
		return nil, at
	}

	_, _ = j.find(func(r Run) bool { // it is only a note, and only root can read the journal
		if r.Kind != "apply" || r.UndoneBy == "" {
			return r.hasConverged()
		}
		for _, c := range r.changes() {
			if bytes.Equal(declared[c.Resource.ID], c.Declared) {
				ids = append(ids, c.Resource.ID)
			}
		}
		at = r.undoneAt
		return len(ids) > 0
	})
	return slices.Compact(ids), at
}
