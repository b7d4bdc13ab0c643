package ledger

import (
	"cmp"
	"time"

	"gyrum.ai/app/rollout/updated"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// Run is a run in a host's journal.
type Run struct {
	ID string `json:"id"`
	// Rollout is empty for a run that gyrum ssh did not start, and for one of release 0.4.0 or earlier.
	Rollout string `json:"rollout,omitempty"`
	// Kind is apply, undo, cleanup or patch.
	Kind string `json:"kind"`
	// UndoneBy identifies the undo that has completely reverted the run, as Identity does.
	UndoneBy string `json:"undone_by,omitempty"`
	// FirstAttempt is the failed rollout that the run has repeated, if its change stays. Only the
	// run to undo has it.
	FirstAttempt string `json:"first_attempt,omitempty"`
	// Projects has those values of an undo's --project whose images the run has updated.
	Projects []string `json:"projects,omitempty"`
	// Changes has what the run has taken from its catalog, by resource. IsFirst is set if no apply
	// had changed the host before. Only the run to undo has them.
	Changes map[string]Source `json:"changes,omitempty"`
	IsFirst bool              `json:"is_first,omitempty"`

	changed, succeeded bool
	undoneAt           time.Time
	log                *journal.Log
}

// Identity returns the ID of the run's rollout, or else its own. Both sort by time.
func (r Run) Identity() string { return cmp.Or(r.Rollout, r.ID) }

// Journal is the state directory of a host.
type Journal string

// find returns the newest run that matches, or nil. It reads no older ones.
func (j Journal) find(matches func(Run) bool) (*Run, error) { return j.findAmong("", matches) }

// findAmong is find for the runs whose ID has a prefix. It knows of no undo by another run.
func (j Journal) findAmong(prefix string, matches func(Run) bool) (found *Run, err error) {
	undoneBy := map[string]string{}
	undoneAt := map[string]time.Time{}
	system := fsys.ReadOnly(fsys.System("/"))
	err = journal.Backward(system, string(j), prefix, func(s journal.Summary, log *journal.Log) bool {
		if log == nil || log.Start == nil {
			return true
		}
		origin := log.Start.Origin
		run := Run{
			ID:        s.RunID,
			Rollout:   origin.Rollout,
			Kind:      undo.KindOf(s),
			UndoneBy:  undoneBy[s.RunID],
			undoneAt:  undoneAt[s.RunID],
			changed:   s.Executed+s.Interrupted > 0,
			succeeded: s.ExitCode != nil && *s.ExitCode == drift.ExitOK,
			log:       log,
		}
		if origin.Undoes != "" { // an undo that found nothing to restore has no item that shows its kind
			run.Kind = "undo"
		}
		isWholeUndo := origin.Undoes != "" && len(origin.Projects) == 0
		if isWholeUndo && run.succeeded && run.UndoneBy == "" {
			undoneBy[origin.Undoes] = run.Identity()
			undoneAt[origin.Undoes] = s.StartedAt
		}
		if matches(run) {
			found = &run
		}
		return found == nil
	})
	return found, err
}

// LastChange returns the newest run that changed something and was no undo, or nil.
func (j Journal) LastChange() (*Run, error) {
	return j.find(func(r Run) bool { return r.changed && r.Kind != "undo" })
}

// RunOf returns the run with which a rollout changed the host, or nil.
func (j Journal) RunOf(rollout string) (*Run, error) {
	return j.find(func(r Run) bool { return r.changed && r.Rollout == rollout })
}

// PatchOf returns the run that has updated the images of one of some projects, or nil. id is that
// of its rollout, or last for the newest one that was no undo.
func (j Journal) PatchOf(id string, projects []string) (*Run, error) {
	var known []string
	run, err := j.find(func(r Run) bool {
		_, known = updated.Select(r.log.Items, projects)
		isNamed := r.Rollout == id || id == "last" && r.Kind != "undo"
		return r.changed && isNamed && len(known) > 0
	})
	if run != nil {
		run.Projects = known
	}
	return run, err
}

// WasUndone reports whether an undo is known to have reverted a run.
func (j Journal) WasUndone(id string) bool {
	run, err := j.find(func(r Run) bool { return r.ID == id })
	return err == nil && run != nil && run.UndoneBy != ""
}

// Position is what a new rollout continues on a host.
type Position struct {
	// LastRollout is the ID of the newest rollout.
	LastRollout string `json:"last_rollout,omitempty"`
}

// Position reads the journal back to the last rollout.
func (j Journal) Position() (Position, error) {
	last, err := j.find(func(r Run) bool { return r.Rollout != "" })
	if last == nil {
		return Position{}, err
	}
	return Position{LastRollout: last.Rollout}, err
}
