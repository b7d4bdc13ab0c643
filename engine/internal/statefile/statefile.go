// Package statefile reads and writes the small JSON files in the state folder. Only the user who runs gyrum can read them.
package statefile

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"syscall"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
)

// maxSize is the largest file that Read accepts.
const maxSize = 64 << 20

// version is the newest known format of the files. Version 1 is written without the marker "format".
const version = 1

// Read reads a file into v. It reports whether the file exists. Like Write and Remove, it refuses a file in a newer format with an
// error that wraps drift.ErrNewer.
func Read(system fsys.ReadFS, path string, v any) (bool, error) {
	tree := files.Tree{FS: system}
	if exists, _, err := tree.Exists(path); err == nil && !exists { // before the first apply, there is no state folder either
		return false, nil
	}
	raw, err := tree.Read(path, maxSize)
	if err == nil {
		err = drift.CheckFormat(raw, "format", version)
	}
	if err == nil {
		err = json.Unmarshal(raw, v)
	}
	if err != nil {
		return false, fmt.Errorf("%s: %w", path, err)
	}
	return true, nil
}

// Write replaces a file with v. After a crash, the path has either the old file or the new one.
func Write(system fsys.FS, path string, v any) error {
	if err := Check(system, path); err != nil {
		return err
	}
	raw, err := json.Marshal(v)
	if err == nil {
		self := files.Owner{Mode: 0o600, UID: uint32(os.Geteuid()), GID: uint32(os.Getegid())}
		err = tree(system).Replace(path, raw, self)
	}
	return err
}

// Lock keeps other processes from changing the files of a state folder until release is called. It does nothing without a folder.
func Lock(stateDir string) (release func() error) {
	dir, err := os.Open(stateDir)
	if err != nil {
		return func() error { return nil }
	}
	for errors.Is(syscall.Flock(int(dir.Fd()), syscall.LOCK_EX), syscall.EINTR) {
	}
	return dir.Close
}

// Remove removes a file, if there is one.
func Remove(system fsys.FS, path string) error {
	if err := Check(system, path); err != nil {
		return err
	}
	return tree(system).Remove(path)
}

// Check returns an error only if the file has a newer format. A missing or damaged file may be replaced.
func Check(system fsys.ReadFS, path string) error {
	raw, _ := files.Tree{FS: system}.Read(path, maxSize)
	if err := drift.CheckFormat(raw, "format", version); err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	return nil
}

func tree(system fsys.FS) files.WriteTree { return files.NewWriteTree(system, uint32(os.Geteuid())) }
