package baseline

import (
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Seen is the cache of the declarations that checks have found in sync since the baseline was written. If somebody copies an edit into
// the catalog, the host matches a declaration that was never applied, and a check can write nothing but its cache.
type Seen struct {
	// CacheDir is empty if there is no cache.
	CacheDir, StateDir string
}

// Read returns the records that are newer than a baseline, brought up to date with the journal.
func (s Seen) Read(b *Baseline) map[string]Record {
	if s.CacheDir == "" || b.Serial == "" {
		return map[string]Record{}
	}
	var cached Baseline
	system, file := fsys.System("/"), state.SeenRecords.Of(s.StateDir)
	_, err := file.Read(files.Own(system), s.CacheDir, &cached)
	if err != nil || cached.Serial != b.Serial || cached.Records == nil {
		return map[string]Record{}
	}
	cached.catchUp(system, s.StateDir, file.Path(s.CacheDir))
	return cached.Records
}

// IsCurrent reports whether the cache has nothing to learn from a check, because it was written by one with the same stamp.
func (s Seen) IsCurrent(stamp string) bool {
	if s.CacheDir == "" {
		return true
	}
	stored, err := state.SeenStamp.Of(s.StateDir).ReadRaw(state.OS, s.CacheDir)
	return err == nil && string(stored) == `"`+stamp+`"`
}

// Write replaces the records that are newer than a baseline. lastRun was the newest run when the check began, and stamp is a digest
// of all that decides its result.
func (s Seen) Write(b *Baseline, records map[string]Record, lastRun, stamp string) error {
	cached := Baseline{Serial: b.Serial, Records: records, LastRun: min(b.LastRun, lastRun)}
	tree := CacheTree()
	if err := state.SeenRecords.Of(s.StateDir).Write(tree, s.CacheDir, cached); err != nil {
		return err
	}
	return state.SeenStamp.Of(s.StateDir).Write(tree, s.CacheDir, stamp)
}
