package baseline

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io/fs"
	"maps"
	"reflect"
	"sync"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/state"
)

// File reads and writes baseline.json. An apply reads it three times, so File decodes only a content that it has not seen last. The zero
// value is ready for use.
type File struct {
	mu      sync.Mutex
	content []byte
	decoded *Baseline
}

// Read returns the baseline of a host, brought up to date with the journal. It has no records if there is no file.
func (f *File) Read(system fsys.ReadFS, stateDir string) (*Baseline, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	stored, err := f.stored(system, stateDir)
	if err != nil {
		return nil, err
	}
	return stored.current(system, stateDir), nil
}

// stored returns what the file has. The caller holds mu, and must not change the result.
func (f *File) stored(system fsys.ReadFS, stateDir string) (*Baseline, error) {
	content, err := state.Baseline.ReadRaw(files.Own(system), stateDir)
	if errors.Is(err, fs.ErrNotExist) {
		return &Baseline{}, nil
	}
	if err != nil {
		return nil, err
	}
	if f.decoded != nil && bytes.Equal(content, f.content) {
		return f.decoded, nil
	}
	b := &Baseline{}
	if err := state.Baseline.Decode(stateDir, content, b); err != nil {
		return nil, err
	}
	f.content, f.decoded = content, b
	return b, nil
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
	f.mu.Lock()
	defer f.mu.Unlock()
	stored, err := f.stored(system, stateDir)
	if errors.Is(err, drift.ErrNewer) {
		return err
	}
	if err != nil {
		stored = &Baseline{}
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
	f.content, f.decoded = content, b
	return state.Baseline.WriteRaw(files.WritableOwn(system), stateDir, content)
}
