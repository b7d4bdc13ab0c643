package baseline

import (
	"crypto/rand"
	"errors"
	"maps"
	"reflect"
	"sync"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// File reads and writes baseline.json. An apply reads it three times, so File decodes only a content that it has not seen last. The zero
// value is ready for use.
type File struct {
	// updating orders the updates within a process. A model of a host has no directory to lock.
	updating sync.Mutex
	memo     state.Memo[Baseline]
}

// Read returns the baseline of a host, brought up to date with the journal. It has no records if there is no file.
func (f *File) Read(system fsys.ReadFS, stateDir string) (*Baseline, error) {
	stored, err := f.memo.Read(state.Baseline, files.Own(system), stateDir)
	if err != nil {
		return nil, err
	}
	return stored.current(system, stateDir), nil
}

// current returns a copy of a stored baseline that has caught up with the journal.
func (b *Baseline) current(system fsys.ReadFS, stateDir string) *Baseline {
	c := &Baseline{Serial: b.Serial, Records: maps.Clone(b.Records), LastRun: b.LastRun}
	if c.Records == nil {
		c.Records = map[string]Record{}
	}
	if c.Serial != "" {
		c.catchUp(system, stateDir, state.Baseline.Path(stateDir))
	}
	return c
}

// Update lets change modify the baseline, and stores the result if it differs. A damaged file is replaced, but one in a newer format is
// left alone.
func (f *File) Update(system fsys.FS, stateDir string, change func(*Baseline)) error {
	defer state.LockDir(stateDir)()
	f.updating.Lock()
	defer f.updating.Unlock()
	stored, err := f.memo.Read(state.Baseline, files.Own(system), stateDir)
	if errors.Is(err, drift.ErrNewer) {
		return err
	}
	b := stored.current(system, stateDir)
	change(b)
	isNew := stored.Serial == ""
	if isNew && len(b.Records) == 0 {
		return nil
	}
	if isNew { // its records describe the present
		b.LastRun, err = journal.LastApply(system, stateDir)
		if err != nil {
			return err
		}
	}
	isUnchanged := b.LastRun == stored.LastRun && reflect.DeepEqual(b.Records, stored.Records)
	if isUnchanged {
		return nil
	}
	b.Serial = rand.Text()
	content, err := canonical.Marshal(b)
	if err != nil {
		return err
	}
	f.memo.Remember(content, b)
	return state.Baseline.WriteRaw(files.WritableOwn(system), stateDir, content)
}
