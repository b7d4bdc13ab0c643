package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// ErrNoRun is wrapped by the error for a run that is not in the journal.
var ErrNoRun = errors.New("no such run")

// Log is one run as the journal records it. A caller may change its fields, its items, its start and
// its effects. It shares all else with other logs of the run.
type Log struct {
	RunID   string
	Records []Record
	// Start is nil if the first record is missing or cannot be read, for example after a power cut.
	Start *Start
	// Items are the items of all passes, each with its result. Their order is that of a reference RUN#ITEM, which
	// counts from 0. An item without a result was not reached.
	Items []drift.Item
	// After is the last observation; nil if the run ended before it.
	After *drift.Report
	// End is nil if the run was interrupted.
	End *End
	// Interrupted are the actions whose intent has no outcome.
	Interrupted []drift.Interrupted
	// Damage is what is wrong with the run's file. What an interrupted write leaves is no damage.
	Damage []Damage
}

// Summary is one run in a list.
type Summary struct {
	RunID string `json:"run_id"`
	// Kind is apply, patch, or check for a report that a check saved. undo.List also tells an undo and a cleanup from an apply.
	Kind string `json:"kind"`
	// Role is the role of the first item. By it, undo.List knows what that package has planned.
	Role       string    `json:"-"`
	Host       string    `json:"host"`
	StartedAt  time.Time `json:"started_at"`
	FinishedAt time.Time `json:"finished_at,omitzero"` // zero if the run was interrupted
	PlanHash   string    `json:"plan_hash,omitempty"`
	Confirmed  Confirmer `json:"confirmed,omitzero"`
	// Rollout is that of Origin.
	Rollout string `json:"rollout,omitempty"`
	// Items counts the items, Executed those whose action ran.
	Items    int `json:"items"`
	Executed int `json:"executed"`
	// ExitCode is the apply's; nil if the run was interrupted, and for a check.
	ExitCode *int `json:"exit_code,omitempty"`
	// Interrupted counts the actions without a recorded outcome.
	Interrupted int `json:"interrupted,omitempty"`
	// Damage is set if the run's file is damaged. The other fields are then what could be read.
	Damage *Damage `json:"damage,omitempty"`
}

// Read returns one run.
func Read(system fsys.ReadFS, dir, id string) (*Log, error) {
	runs, err := openRead(system, dir+"/"+runsName)
	if err != nil {
		return nil, fmt.Errorf("state directory: %w", err)
	}
	defer runs.Close()
	return read(runs, id)
}

func read(runs fsys.ReadDir, id string) (*Log, error) {
	raw, err := readRun(runs, id, runSuffix)
	if err == nil {
		err = checkRunFormat(id, raw)
	}
	if err != nil {
		return nil, err
	}

	run := recent.decode(id, raw)
	log := &Log{RunID: id, Records: slices.Clone(run.records), Damage: slices.Clone(run.damage)}
	for i := range log.Records {
		switch rec := &log.Records[i]; {
		case rec.Start != nil:
			rec.Start = new(*rec.Start)
		case rec.Effect != nil:
			rec.Effect = new(*rec.Effect)
		}
	}
	log.assemble()
	return log, nil
}

// decodedRun has the complete lines of a run's file. torn is set if an unfinished line follows.
type decodedRun struct {
	lines []decodedLine
	torn  bool
}

// decodedLine is a line with its record, if ok is set.
type decodedLine struct {
	Record
	raw []byte
	ok  bool
}

func decodeRun(raw []byte) decodedRun {
	complete, torn := lines(raw)
	run := decodedRun{make([]decodedLine, len(complete)), torn}
	const linesAtOnce = 500
	var decoding sync.WaitGroup
	for first := 0; first < len(complete); first += linesAtOnce {
		decoding.Go(func() {
			for i := first; i < min(first+linesAtOnce, len(complete)); i++ {
				rec, ok := decode(complete[i])
				// Every earlier item takes up room in the file. A larger number is damage, and assemble must not fill that gap.
				startsTooFar := rec.Plan != nil && rec.Plan.First > len(raw)
				run.lines[i] = decodedLine{rec, complete[i], ok && !startsTooFar}
			}
		})
	}
	decoding.Wait()
	return run
}

// readRun returns the file of a run or of a saved check.
func readRun(runs fsys.ReadDir, id, suffix string) ([]byte, error) {
	if !fsys.ValidName(id) {
		return nil, fmt.Errorf("%w: %q", ErrNoRun, id)
	}
	raw, err := readAll(runs, id+suffix)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %s", ErrNoRun, id)
	}
	if err != nil {
		return nil, fmt.Errorf("run %s: %w", id, err)
	}
	return raw, nil
}

// assemble fills the fields of the log from its records.
func (l *Log) assemble() {
	open := map[int]drift.Interrupted{}
	for _, rec := range l.Records {
		switch {
		case rec.Start != nil:
			l.Start = rec.Start
		case rec.Plan != nil:
			for len(l.Items) < rec.Plan.First {
				l.Items = append(l.Items, drift.Item{})
			}
			l.Items = append(l.Items[:rec.Plan.First], rec.Plan.Items...)
		case rec.Intent != nil:
			open[rec.Intent.Item] = drift.Interrupted{RunID: l.RunID, Resource: rec.Intent.Resource, Verb: rec.Intent.Action.Verb}
			if it := l.item(rec.Intent.Item); it != nil {
				it.Action, it.Observed, it.Changes = rec.Intent.Action, rec.Intent.Observed, rec.Intent.Changes
			}
		case rec.Outcome != nil:
			delete(open, rec.Outcome.Item)
			if it := l.item(rec.Outcome.Item); it != nil {
				it.Result = &rec.Outcome.Result
			}
		case rec.Report != nil:
			l.After = rec.Report
		case rec.End != nil:
			l.End = rec.End
		}
	}
	for i := range l.Items {
		if cut, isOpen := open[i]; isOpen {
			l.Interrupted = append(l.Interrupted, cut)
		}
	}
}

func (l *Log) item(index int) *drift.Item {
	if index < 0 || index >= len(l.Items) {
		return nil
	}
	return &l.Items[index]
}

// Before returns what the run first observed of a resource that it changed. Usually, that was before any of its actions.
func (l *Log) Before(id string) json.RawMessage {
	for i := range l.Records {
		plan := l.Records[i].Plan
		if plan == nil {
			continue
		}
		for j := range plan.Items {
			it := &plan.Items[j]
			// An error without an observation does not mean that there was nothing.
			if it.Resource.ID == id && (it.Severity != drift.SeverityError || len(it.Observed) > 0 && string(it.Observed) != "null") {
				return it.Observed
			}
		}
	}
	return nil
}

// Effects lists what an item changed on the host. Item -1 stands for work that earlier runs had left, such as a
// daemon-reload.
func (l *Log) Effects(item int) []Effect {
	var effects []Effect
	for _, rec := range l.Records {
		if rec.Effect != nil && rec.Effect.Item == item {
			effects = append(effects, *rec.Effect)
		}
	}
	return effects
}

// Intent returns the record that was written before an item's action, nil if the action never began.
func (l *Log) Intent(item int) *Intent {
	for i := range l.Records {
		if intent := l.Records[i].Intent; intent != nil && intent.Item == item {
			return intent
		}
	}
	return nil
}

// Summary returns the run as one entry of a list.
func (l *Log) Summary() Summary {
	s := Summary{RunID: l.RunID, Kind: "apply", Items: len(l.Items), Interrupted: len(l.Interrupted)}
	if len(l.Records) > 0 {
		s.StartedAt = l.Records[0].Time
	}
	if l.Start != nil {
		s.Host, s.PlanHash, s.Confirmed = l.Start.Host, l.Start.PlanHash, l.Start.Confirmed
		s.Rollout = l.Start.Origin.Rollout
	}
	if len(l.Items) > 0 {
		s.Role = l.Items[0].Role
	}
	if l.After != nil && l.After.Patch != nil || slices.ContainsFunc(l.Items, func(it drift.Item) bool { return it.Role == drift.PatchRole }) {
		s.Kind = "patch"
	}
	for _, it := range l.Items {
		if it.WasBegun() {
			s.Executed++
		}
	}
	if l.End != nil {
		s.ExitCode, s.FinishedAt = &l.End.ExitCode, l.Records[len(l.Records)-1].Time
	}
	if len(l.Damage) > 0 {
		s.Damage = &l.Damage[0]
	}
	return s
}

// List returns every run and every saved check, oldest first, also damaged ones. If the state folder does not exist, the list is
// empty.
func List(system fsys.ReadFS, dir string) ([]Summary, error) {
	var list []Summary
	err := Backward(system, dir, "", func(s Summary, _ *Log) bool {
		list = append(list, s)
		return true
	})
	if err != nil {
		return nil, err
	}
	slices.Reverse(list)
	return list, nil
}

// Applies returns the IDs of the recorded applies, the oldest first. It reads none of them.
func Applies(system fsys.ReadFS, dir string) (ids []string, err error) {
	runs, names, err := openRuns(system, dir, nil)
	if runs == nil {
		return nil, err
	}
	defer runs.Close()
	for _, name := range names {
		if id, isRun := runID(name); isRun {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids, nil
}

// Backward passes the runs whose id has a prefix to visit, newest first, until that returns false. It reads no other runs.
// A saved check has no log.
func Backward(system fsys.ReadFS, dir, prefix string, visit func(Summary, *Log) bool) error {
	runs, names, err := openRuns(system, dir, nil)
	if runs == nil {
		return err
	}
	defer runs.Close()
	slices.Sort(names)
	for _, name := range slices.Backward(names) {
		if id, isRun := runID(name); isRun && strings.HasPrefix(id, prefix) {
			log, err := read(runs, id)
			if err != nil || len(log.Records)+len(log.Damage) > 0 && !visit(log.Summary(), log) {
				return err
			}
		} else if id, isSaved := savedID(name); isSaved && strings.HasPrefix(id, prefix) {
			if s, err := savedSummary(runs, id); err != nil || !visit(s, nil) {
				return err
			}
		}
	}
	return nil
}

func savedSummary(runs fsys.ReadDir, id string) (Summary, error) {
	report, err := readSaved(runs, id)
	if errors.Is(err, errSaved) {
		return Summary{RunID: id, Kind: "check", Damage: &Damage{RunID: id, Text: err.Error()}}, nil
	}
	if err != nil {
		return Summary{}, err
	}
	return Summary{
		RunID: id, Kind: "check", Host: report.Host, StartedAt: report.StartedAt, FinishedAt: report.FinishedAt,
		PlanHash: report.PlanHash, Items: len(report.Items),
	}, nil
}
