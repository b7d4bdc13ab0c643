package baseline

import (
	"os"
	"path/filepath"

	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/statefile"
)

// Seen is the cache of the declarations that checks have found in sync since the baseline was written. If somebody copies an edit into
// the catalog, the host matches a declaration that was never applied, and a check can write nothing but its cache.
type Seen struct {
	// CacheDir is empty if there is no cache.
	CacheDir, StateDir string
}

// Read returns the records that are newer than a baseline.
func (s Seen) Read(b *Baseline) map[string]Record {
	if s.CacheDir == "" || b.Serial == "" {
		return map[string]Record{}
	}
	var cached Baseline
	_, err := statefile.Read(fsys.System("/"), s.file(".json"), &cached)
	if err != nil || cached.Serial != b.Serial || cached.Records == nil {
		return map[string]Record{}
	}
	return cached.Records
}

// IsCurrent reports whether the cache has nothing to learn from a check, because it was written by one with the same stamp.
func (s Seen) IsCurrent(stamp string) bool {
	if s.CacheDir == "" {
		return true
	}
	stored, err := os.ReadFile(s.file(".stamp"))
	return err == nil && string(stored) == `"`+stamp+`"`
}

// Write replaces the records that are newer than a baseline. stamp is a digest of all that decides the result of the check.
func (s Seen) Write(b *Baseline, records map[string]Record, stamp string) error {
	system := fsys.System("/")
	if err := statefile.Write(system, s.file(".json"), Baseline{Serial: b.Serial, Records: records}); err != nil {
		return err
	}
	return statefile.Write(system, s.file(".stamp"), stamp)
}

func (s Seen) file(extension string) string {
	digest := canonical.Digest([]byte(s.StateDir))
	return filepath.Join(s.CacheDir, "seen-"+digest[len(digest)-16:]+extension)
}
