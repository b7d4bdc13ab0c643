package journal

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"strings"

	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/own"
	"gyrum.ai/internal/util/tool"
)

// The names in the state folder.
const (
	runsName    = "runs"
	reserveName = ".reserve"
	runSuffix   = ".jsonl"
	savedSuffix = ".json"
)

// openRead opens a folder for reading, whoever could have changed it.
func openRead(system fsys.ReadFS, dir string) (fsys.ReadDir, error) {
	return openTrusted(system, dir, nil)
}

// openTrusted opens a folder for reading, if only trusted users could have changed it or led its path elsewhere.
func openTrusted(system fsys.ReadFS, dir string, trust own.Trust) (fsys.ReadDir, error) {
	real, err := trust.Resolve(own.On(system), dir)
	if err != nil {
		return nil, err
	}
	at, err := own.Open(system, real)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	return at, nil
}

// openRuns opens the folder of the runs and lists its names, sorted. runs is nil without an error if there is no such
// folder, because the host has seen no apply.
func openRuns(system fsys.ReadFS, dir string, trust own.Trust) (runs fsys.ReadDir, names []string, err error) {
	if err := CheckLayout(system, dir); err != nil {
		return nil, nil, err
	}
	runs, err = openTrusted(system, dir+"/"+runsName, trust)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, fmt.Errorf("state directory: %w", err)
	}
	if names, err = runs.Names("", math.MaxInt); err != nil {
		runs.Close()
		return nil, nil, fmt.Errorf("state directory: %s: %w", dir, err)
	}
	return runs, names, nil
}

// openWrite opens a folder for writing, if no other user could have changed it or led its path elsewhere. It creates
// missing folders with mode 0700 and makes them durable.
func openWrite(system fsys.FS, dir string) (fsys.Dir, error) {
	trust := own.Gyrum()
	real, err := trust.Resolve(own.On(system), dir)
	if err != nil {
		return nil, err
	}
	at, err := system.WritableRoot()
	if err != nil {
		return nil, err
	}
	made := false
	for name := range strings.FieldsFuncSeq(real, func(r rune) bool { return r == '/' }) {
		next, err := at.OpenWritable(name)
		if errors.Is(err, fs.ErrNotExist) {
			made = true
			if err = at.Mkdir(name, 0o700); err == nil || errors.Is(err, fs.ErrExist) {
				if err = at.Sync(); err == nil {
					next, err = at.OpenWritable(name)
				}
			}
		}
		at.Close()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", dir, err)
		}
		at = next
	}
	if made { // in /tmp, somebody else could have been faster
		if _, err := trust.Resolve(own.On(system), real); err != nil {
			at.Close()
			return nil, err
		}
	}
	return at, nil
}

// Prepare creates the state folder with mode 0700 if it is missing. It rejects a folder that other users can write
// to, because they could forge the record of what was applied.
func Prepare(system fsys.FS, dir string) error {
	at, err := openWrite(system, dir)
	if err != nil {
		return fmt.Errorf("state directory: an apply is recorded there, and it cannot be used: %w; run as root, or name another with --state-dir",
			err)
	}
	defer at.Close()
	info, err := at.Stat()
	if err != nil {
		return fmt.Errorf("state directory: %s: %w", dir, err)
	}
	if info.Mode&0o022 != 0 {
		return fmt.Errorf(
			"state directory: %s has mode %04o, so others can write to it: chmod 0700 %s, or name another with --state-dir",
			dir, info.Mode, tool.ShellQuote(dir))
	}
	return CheckLayout(system, dir)
}
