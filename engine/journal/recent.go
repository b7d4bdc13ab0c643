package journal

import (
	"bytes"
	"slices"
	"sync"
)

// Several steps of an undo or a prune read the same run, and decoding it is most of their work.

// recentRuns has room for a run and the one before it.
const recentRuns = 2

// recent has the ended runs that were read last.
var recent runMemo

type runMemo struct {
	mu    sync.Mutex
	users int
	runs  []*storedRun // the one that was read last comes first
}

// Remember lets readers reuse the runs that they have decoded last, until forget is called. They
// still read each file, and notice if it has changed.
func Remember() (forget func()) {
	recent.addUsers(1)
	return func() { recent.addUsers(-1) }
}

func (m *runMemo) addUsers(count int) {
	m.mu.Lock()
	defer m.mu.Unlock()

	m.users += count
	if m.users == 0 {
		m.runs = nil
	}
}

// storedRun is the file of a run with its intact records.
type storedRun struct {
	id      string
	raw     []byte
	records []Record
	damage  []Damage
}

// decode returns the records in the file of a run. The caller must not change them.
func (m *runMemo) decode(id string, raw []byte) *storedRun {
	m.mu.Lock()
	known := m.runs
	m.mu.Unlock()

	var run *storedRun
	at := slices.IndexFunc(known, func(r *storedRun) bool { return r.id == id && bytes.Equal(r.raw, raw) })
	if at >= 0 {
		run = known[at]
	} else {
		run = newStoredRun(id, raw)
	}

	if n := len(run.records); n > 0 && run.records[n-1].End != nil {
		m.keep(run)
	}
	return run
}

func (m *runMemo) keep(run *storedRun) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.users == 0 {
		return
	}

	runs := []*storedRun{run}
	for _, other := range m.runs {
		if other != run && len(runs) < recentRuns {
			runs = append(runs, other)
		}
	}
	m.runs = runs
}

func newStoredRun(id string, raw []byte) *storedRun {
	decoded := decodeRun(raw)
	run := &storedRun{id: id, raw: raw, records: make([]Record, 0, len(decoded.lines)), damage: damageOf(id, decoded)}
	for _, line := range decoded.lines {
		if !line.ok {
			continue
		}

		if plan := line.Plan; plan != nil {
			for i := range plan.Items {
				plan.Items[i].ChangedInputs = plan.Inputs[plan.Items[i].Resource.ID]
			}
		}
		run.records = append(run.records, line.Record)
	}
	return run
}
