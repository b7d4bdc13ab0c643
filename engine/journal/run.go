package journal

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// The reserve is a file that keeps disk space free for the journal. It is large enough for what a run records of
// itself and of its actions, besides the plan.
const (
	reserveRun    = 64 << 10
	reserveAction = 16 << 10
	reserveMost   = 8 << 20
)

// Run writes the journal of the apply that is running. Its methods may be called from several goroutines at once.
// After the first error of its own every method fails, because an action that cannot be recorded must not be executed.
type Run struct {
	mu          sync.Mutex
	id          string
	clock       func() time.Time
	system      fsys.FS
	dir         string
	runs        fsys.Dir
	file, head  fsys.File
	size        int64 // the file has at least this many bytes
	seq         int
	synced      int
	prev        string
	previous    string // the id of the run before
	reserve     bool   // the reserve file still exists
	start       Start
	plan        string            // the hash of the pass's plan
	open        map[string]bool   // ids of resources whose intent has no outcome yet
	lastIntents map[string]Intent // the last intent of each resource, by the resource's id
	text        []byte            // the buffer of writeAll
	err         error
}

// Begin starts the journal of a new run. It fails if the state folder cannot be written, or if the disk has no room for the records of
// that many actions. Nothing on the host has changed by then. The first record is on disk, unless there are no actions and all records
// before it are.
func Begin(system fsys.FS, dir string, state State, start Start, actions int, clock func() time.Time,
	random io.Reader) (*Run, error) {
	if err := checkIntact(system, dir); err != nil {
		return nil, fmt.Errorf("nothing was done: %w", err)
	}
	id, err := state.NextID(clock(), random)
	if err != nil {
		return nil, err
	}
	runs, err := openWrite(system, dir+"/"+runsName)
	if err != nil {
		return nil, fmt.Errorf("journal: %w", err)
	}
	r := &Run{id: id, clock: clock, system: system, dir: dir, runs: runs, prev: state.LastHash, previous: state.LastRun, start: start, plan: start.PlanHash,
		open: map[string]bool{}, lastIntents: map[string]Intent{}}
	if err := r.begin(start, actions); err != nil {
		return nil, errors.Join(fmt.Errorf("journal: the run cannot be recorded in %s, so nothing was done: %w", dir, err), r.close())
	}
	return r, nil
}

func (r *Run) begin(start Start, actions int) error {
	if actions > 0 {
		if err := r.fillReserve(int64(min(reserveRun+actions*reserveAction, reserveMost))); err != nil {
			return err
		}
	}
	file, err := r.runs.Create(r.id+runSuffix, 0o600)
	if err != nil {
		return err
	}
	r.file = file
	start.Version = Version
	newest, _ := loadHead(r.runs) // without an answer, the record is synced
	return r.write(Record{Kind: KindStart, Start: &start}, actions > 0 || newest.Hash != r.prev)
}

// sync makes all records durable. The first time, this includes those of the previous run, whose chain this run continues: if its process
// was killed, some of them may exist only in the page cache. It also includes the name of the run's file, before the head names the run.
func (r *Run) sync() error {
	if r.head != nil {
		return r.file.Sync()
	}
	if err := r.syncPreviousRun(); err != nil {
		return err
	}
	return errors.Join(r.file.Sync(), r.runs.Sync())
}

func (r *Run) syncPreviousRun() error {
	if r.previous == "" {
		return nil
	}
	f, err := r.runs.OpenAppend(r.previous+runSuffix, 0o600)
	if errors.Is(err, fs.ErrNotExist) {
		return nil // the retention removed it
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// fillReserve occupies disk space. appendLine frees it when the disk is full.
func (r *Run) fillReserve(size int64) error {
	if err := r.dropReserve(); err != nil {
		return err
	}
	f, err := r.runs.Create(reserveName, 0o600)
	if err != nil {
		return err
	}
	if err = errors.Join(f.Allocate(size), f.Close()); err != nil {
		return errors.Join(err, r.dropReserve())
	}
	r.reserve = true
	return nil
}

func (r *Run) dropReserve() error {
	r.reserve = false
	if err := r.runs.Unlink(reserveName); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// ID returns the run's id.
func (r *Run) ID() string { return r.id }

// State returns what Load returns while this run is under way, without reading its records again. Interrupted is left out: nobody
// knows it before the run has ended.
func (r *Run) State() State {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := State{Number: r.start.Number, Host: r.start.Host, Machine: r.start.Machine, LastRun: r.id, LastHash: r.prev}
	if len(r.lastIntents) > 0 {
		s.Number++
	}
	return s
}

// Plan records the items of a pass. The record becomes durable with the first intent.
func (r *Run) Plan(p Plan) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.plan = p.PlanHash
	return r.write(Record{Kind: KindPlan, Plan: &p}, false)
}

// Intents records the intents of a group of actions and makes them durable. The actions may begin only if Intents returned
// nil.
func (r *Run) Intents(intents ...Intent) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	records := make([]Record, len(intents))
	for i := range intents {
		records[i] = Record{Kind: KindIntent, Intent: &intents[i]}
	}
	err := r.writeAll(records, true)
	if err == nil {
		err = r.checkInPlace()
	}
	if err != nil {
		return err
	}
	for _, i := range intents {
		r.open[i.Resource], r.lastIntents[i.Resource] = true, i
	}
	return nil
}

// Outcomes records the results of items. If one of their actions was executed, the records are synced to disk.
func (r *Run) Outcomes(outcomes ...Outcome) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	executed := false
	records := make([]Record, len(outcomes))
	for i, o := range outcomes {
		executed = executed || r.open[o.Resource]
		delete(r.open, o.Resource)
		records[i] = Record{Kind: KindOutcome, Outcome: &outcomes[i]}
	}
	return r.writeAll(records, executed)
}

// Effects is the host.EffectFunc of the run. It records an effect under the item of the resource that the effect
// belongs to, even if another item's action or the end of a pass causes it. In that case no intent announced the
// effect, so its own record is made durable before the effect begins.
func (r *Run) Effects(phase string, effects ...host.Effect) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	records, announced := make([]Record, len(effects)), true
	for i, e := range effects {
		rec := &Effect{Item: -1, Phase: phase, Resource: e.Resource, PlanHash: r.plan, Name: e.Name, Target: e.Target,
			Before: e.Before, After: e.After}
		if intent, known := r.lastIntents[e.Resource]; known {
			rec.Item, rec.PlanHash = intent.Item, intent.PlanHash
			if r.open[e.Resource] {
				rec.Plugin = intent.Plugin
			}
		}
		if phase == "before" {
			rec.Was = e.Was
		}
		if e.Failure != nil {
			rec.Error = e.Failure.Error()
		}
		records[i], announced = Record{Kind: KindEffect, Effect: rec}, announced && r.open[e.Resource]
	}
	return r.writeAll(records, !announced)
}

// Observed records the last observation.
func (r *Run) Observed(report *drift.Report) error {
	return r.add(Record{Kind: KindReport, Report: report}, false)
}

// End closes the run and makes its last record durable.
func (r *Run) End(e End) error {
	err := r.add(Record{Kind: KindEnd, End: &e}, true)
	if err == nil {
		err = r.checkInPlace()
	}
	return errors.Join(err, r.close())
}

// checkInPlace makes sure that the next run will find the run's file. A command or a mount of this very run may have
// removed the folder, and then every later record would be lost.
func (r *Run) checkInPlace() error {
	runs, err := openRead(r.system, r.dir+"/"+runsName)
	var info fsys.Info
	if err == nil {
		defer runs.Close()
		info, err = runs.Lstat(r.id + runSuffix)
	}
	if err == nil && info.Size < r.size {
		err = fmt.Errorf("it was cut to %d bytes", info.Size)
	}
	if err != nil && r.err == nil {
		r.err = fmt.Errorf("journal: run %s: its record in %s was deleted while it ran: %w", r.id, r.dir, err)
	}
	return r.err
}

func (r *Run) close() error {
	var errs []error
	if r.file != nil {
		errs = append(errs, r.file.Close())
	}
	if r.head != nil {
		errs = append(errs, r.head.Close())
	}
	errs = append(errs, r.dropReserve(), r.runs.Close())
	return errors.Join(errs...)
}

func (r *Run) add(rec Record, durable bool) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.write(rec, durable)
}

func (r *Run) write(rec Record, durable bool) error { return r.writeAll([]Record{rec}, durable) }

// writeAll appends records with one write, and makes them durable with one sync.
func (r *Run) writeAll(records []Record, durable bool) error {
	if r.err != nil || len(records) == 0 {
		return r.err
	}
	seq, prev := r.seq, r.prev
	text := r.text[:0]
	var err error
	for _, rec := range records {
		rec.Run, rec.Seq, rec.Synced, rec.Prev, rec.Time = r.id, seq, r.synced, prev, r.clock().UTC().Truncate(time.Microsecond)
		start := len(text)
		if text, err = rec.appendTo(text); err != nil {
			break
		}
		seq, prev = seq+1, canonical.Digest(text[start:])
		text = append(text, '\n')
	}
	if err == nil {
		r.text = text
		err = r.appendText(text)
	}
	if err == nil && durable {
		err = r.sync()
	}
	if err == nil {
		r.seq, r.prev = seq, prev
		if durable {
			r.synced = r.seq
			err = r.markHead()
		}
	}
	if err != nil {
		r.err = fmt.Errorf("journal: run %s cannot be recorded any further: %w", r.id, err)
	}
	return r.err
}

// appendText appends whole lines. If the disk is full, it frees the reserve and goes on where the first try stopped.
func (r *Run) appendText(text []byte) error {
	written, err := r.file.Write(text)
	if err != nil && r.reserve {
		if dropped := r.dropReserve(); dropped != nil {
			return errors.Join(err, dropped)
		}
		_, err = r.file.Write(text[written:])
	}
	if err == nil {
		r.size += int64(len(text))
	}
	return err
}
