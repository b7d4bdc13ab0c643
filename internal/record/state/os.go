package state

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"gyrum.ai/internal/util/atomicfile"
)

// OS is the file system as package os shows it, also on a controller that does not run Linux. Any number of processes may write to one
// directory at a time. It does not check who owns the directories on the way: on a host, the journal does that before anything is changed.
var OS Writer = osFiles{}

type osFiles struct{}

func (osFiles) Read(path string, limit int64) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular(): // a named pipe would block
		return nil, fmt.Errorf("%s is not a regular file; remove it", path)
	case info.Size() > limit:
		return nil, fmt.Errorf("%s: larger than %d bytes", path, limit)
	}
	return os.ReadFile(path)
}

func (osFiles) Exists(path string) (exists bool, kind string, err error) {
	_, err = os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, "", nil
	}
	return err == nil, "", err
}

func (osFiles) ReplaceOwn(path string, content []byte, mode uint32) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(path, content, atomicfile.Options{Mode: fs.FileMode(mode), Exact: true})
}

func (osFiles) Remove(path string) error {
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := os.RemoveAll(path); err != nil {
		return err
	}
	dir, err := os.Open(filepath.Dir(path))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
