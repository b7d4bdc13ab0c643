package own

import (
	"os"
	"path/filepath"
	"time"
)

// This file expires the entries of a cache directory by their modification times.

// TouchCached updates the modification time of a file or folder to show that it is still in use. It
// does so at most once a day.
func TouchCached(path string) {
	if info, err := os.Lstat(path); err == nil && time.Since(info.ModTime()) > 24*time.Hour {
		now := time.Now()
		_ = os.Chtimes(path, now, now)
	}
}

// PruneCache removes the entries of a cache folder that were not used for longer than age.
func PruneCache(dir string, age time.Duration) {
	list, _ := os.ReadDir(dir)
	for _, e := range list {
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > age {
			_ = os.RemoveAll(filepath.Join(dir, e.Name()))
		}
	}
}
