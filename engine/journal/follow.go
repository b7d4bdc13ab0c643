package journal

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"

	"gyrum.ai/internal/system/fsys"
)

// Follower returns the records of all runs in the order in which they were written, including records that are
// written while it follows.
type Follower struct {
	system fsys.ReadFS
	dir    string
	only   string         // a run's id, or empty for all
	read   map[string]int // bytes read of each run
	// Damage is what was wrong with the files when Next read them first.
	Damage []Damage
}

// Follow begins at the oldest record. If a run's id is given, only that run's records are returned.
func Follow(system fsys.ReadFS, dir, run string) *Follower {
	return &Follower{system: system, dir: dir, only: run, read: map[string]int{}}
}

// Next returns the complete records that were written since the last call. An empty result is not the end: there is
// just nothing new.
func (f *Follower) Next() ([]Record, error) {
	runs, names, err := openRuns(f.system, f.dir, nil)
	if runs == nil {
		return nil, err
	}
	defer runs.Close()
	var records []Record
	for _, name := range names {
		id, isRun := runID(name)
		if !isRun || f.only != "" && id != f.only {
			continue
		}
		info, err := runs.Lstat(name)
		var raw []byte
		if err == nil && int(info.Size) > f.read[id] {
			raw, err = readAll(runs, name)
		}
		if errors.Is(err, fs.ErrNotExist) {
			continue // a retention removed it
		}
		if err != nil {
			return records, fmt.Errorf("run %s: %w", id, err)
		}
		if f.read[id] == 0 {
			f.Damage = append(f.Damage, damageOf(id, decodeRun(raw))...)
		}
		raw = raw[min(f.read[id], len(raw)):]
		complete, _ := lines(raw)
		for _, line := range complete {
			if rec, ok := decode(line); ok {
				records = append(records, rec)
			}
		}
		f.read[id] += bytes.LastIndexByte(raw, '\n') + 1
	}
	return records, nil
}
