// Package local reads what this machine has stored about itself: its runs, and which catalog and host record it uses.
package local

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/status"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/words"
)

// State is a state directory.
type State string

// FS returns the file system of state directories.
func FS() fsys.ReadFS { return fsys.ReadOnly(fsys.System("/")) }

// Hint returns what to do if only root can read the journal, and otherwise the error.
func Hint(err error) error {
	if os.Geteuid() != 0 && strings.Contains(err.Error(), "permission denied") {
		return errors.New("only root can read the journal: run the same command with sudo")
	}
	return err
}

// Damaged returns the error for a run that could be read only in part.
func Damaged(dir string, d journal.Damage) error {
	return fmt.Errorf("the journal in %s is damaged: %s; %s lists all damage", dir, text.Clean(d.String()), advice.Command("history", "verify"))
}

// Run is a run from the journal. Either Log is set, for an apply, or Report, for a saved check.
type Run struct {
	Summary journal.Summary
	Log     *journal.Log
	Report  *drift.Report
}

func (r *Run) Items() []drift.Item {
	if r.Report != nil {
		return r.Report.Items
	}
	return r.Log.Items
}

// Damaged returns an error if the run could be read only in part.
func (r *Run) Damaged(dir string) error {
	if r.Summary.Damage == nil {
		return nil
	}
	return Damaged(dir, *r.Summary.Damage)
}

// ChangedNothing reports whether the journal shows that an apply began no change of the host.
func (r *Run) ChangedNothing() bool {
	if r.Log == nil || len(r.Log.Damage) > 0 {
		return false
	}
	return !slices.ContainsFunc(r.Log.Records, func(rec journal.Record) bool { return rec.Effect != nil })
}

// Entry returns the item with this index. It panics if there is none.
func (r *Run) Entry(item int) text.Entry {
	e := text.Entry{Run: r.Summary, Index: item, Item: r.Items()[item], PlanHash: r.Summary.PlanHash}
	if r.Log != nil {
		e.Effects = r.Log.Effects(item)
		if intent := r.Log.Intent(item); intent != nil {
			e.PlanHash, e.Plugin = intent.PlanHash, intent.Plugin
		}
	}
	return e
}

// Run returns the run with this id or beginning of an id, or the newest run if name is last.
func (s State) Run(name string) (*Run, error) {
	var found []*Run
	var err error
	if name != "" && name != "last" {
		found, err = s.runs(strings.ToUpper(name), math.MaxInt, anyRun)
	}
	if err == nil && len(found) == 0 {
		if found, err = s.runs("", 1, anyRun); len(found) > 0 && name != "last" {
			return nil, fmt.Errorf("%w: %s in %s; %s lists them", journal.ErrNoRun, name, s, advice.Command("history"))
		}
	}
	switch {
	case err != nil:
		return nil, err
	case len(found) == 0:
		return nil, fmt.Errorf("%w: nothing is recorded in %s", journal.ErrNoRun, s)
	case len(found) > 1:
		return nil, exit.Usage("%d runs begin with %s; write more of the id", len(found), name)
	}
	r := found[0]
	if r.Log == nil {
		r.Report, err = journal.ReadCheck(FS(), string(s), r.Summary.RunID)
	}
	return r, err
}

// Newest returns the newest run that matches, without the report of a check. It returns nil if there is none.
func (s State) Newest(matches func(journal.Summary) bool) (*Run, error) {
	found, err := s.runs("", 1, matches)
	if len(found) == 0 {
		return nil, err
	}
	return found[0], err
}

func anyRun(journal.Summary) bool { return true }

// runs returns the newest runs that match, up to a limit.
func (s State) runs(prefix string, limit int, matches func(journal.Summary) bool) (found []*Run, err error) {
	err = journal.Backward(FS(), string(s), prefix, func(summary journal.Summary, log *journal.Log) bool {
		if summary.Kind = undo.KindOf(summary); matches(summary) {
			found = append(found, &Run{Summary: summary, Log: log})
		}
		return len(found) < limit
	})
	if err != nil {
		return nil, Hint(err)
	}
	return found, nil
}

// Applying returns an error that describes the apply that runs on the host, or nil.
func (s State) Applying() error {
	if err := (journal.KernelLock{}).Peek(filepath.Join(string(s), journal.LockName)); errors.Is(err, journal.ErrLocked) {
		return err
	}
	return nil
}

// PausedBeyond describes the present pause if it lasts beyond a time. Otherwise it returns "".
func (s State) PausedBeyond(t time.Time) (string, error) {
	paused, err := status.ReadPause(FS(), string(s), time.Now())
	if err != nil {
		return "", Hint(err)
	}
	if paused == nil || !paused.Until.After(t) {
		return "", nil
	}
	return fmt.Sprintf("%s paused the applies of this host until %s: %s; %s ends the pause",
		paused.By, paused.Until.Local().Format(time.DateTime+" MST"), paused.Reason, advice.Command("pause", "--end")), nil
}

// Item returns a run and the index of one of its items. ref is the index or the id of the item's resource. whole is the
// argument with both, for messages.
func (s State) Item(whole, name, ref string) (*Run, int, error) {
	n, err := strconv.Atoi(ref)
	byID := err != nil && strings.Contains(ref, ":")
	if !byID && (err != nil || n < 0) {
		return nil, 0, exit.Usage("%s: after #, write the number of the item, counted from 0, or the id of its resource", whole)
	}
	run, err := s.Run(name)
	if err != nil {
		return nil, 0, err
	}
	items := run.Items()
	if !byID {
		if n >= len(items) {
			return nil, 0, fmt.Errorf("run %s has %s, counted from 0; %s lists them", run.Summary.RunID,
				words.Count(len(items), "item"), advice.Command("show", name))
		}
		return run, n, nil
	}
	var ids, found []string
	for i, it := range items {
		ids = append(ids, it.Resource.ID)
		if it.Resource.ID == ref {
			n, found = i, append(found, fmt.Sprintf("%s#%d", name, i))
		}
	}
	switch len(found) {
	case 0:
		return nil, 0, fmt.Errorf("run %s has no item for %s: the resource was in sync, or was not checked%s",
			run.Summary.RunID, ref, text.DidYouMean(ref, ids, ""))
	case 1:
		return run, n, nil
	}
	return nil, 0, exit.Usage("%s: the run has %s for this resource, from several passes; choose one: %s", whole,
		words.Count(len(found), "item"), strings.Join(found, ", "))
}
