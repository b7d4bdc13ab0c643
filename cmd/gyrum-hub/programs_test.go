package main

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"gyrum.ai/internal/util/built"
)

// commandLine has gyrum and gyrum-link for all tests, because linking them takes seconds.
var commandLine struct {
	sync.Mutex
	// dir is empty until a test has needed the programs. TestMain removes it.
	dir string
}

// programs returns a directory with gyrum and gyrum-link, which the test must not change.
func programs(t testing.TB) string {
	t.Helper()
	commandLine.Lock()
	defer commandLine.Unlock()
	if commandLine.dir != "" {
		return commandLine.dir
	}

	own := built.Programs(t, "gyrum", "gyrum-link")
	dir, err := os.MkdirTemp("", "gyrum-programs-")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"gyrum", "gyrum-link"} {
		if err := os.Rename(filepath.Join(own, name), filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}

	commandLine.dir = dir
	return dir
}
