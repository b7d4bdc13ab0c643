package codecache

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"gyrum.ai/internal/system/own"
)

// prepareDir creates a cache folder if it is missing, verifies it, and returns its path without symlinks. The folder
// must be a real directory with mode 0700 that belongs to the effective user. Only root and that user may be able to
// replace one of its parent directories.
//
// The engine runs the code that it loads from this folder. This check is the only protection against code that another
// user puts there.
func prepareDir(dir string) (string, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return "", err
	}
	if dir == "/" {
		return "", fmt.Errorf("/ cannot be the cache directory")
	}
	parent, err := own.Gyrum().MakeFolder(filepath.Dir(dir))
	if err != nil {
		return "", err
	}
	dir = filepath.Join(parent, filepath.Base(dir))
	return dir, ownDir(dir)
}

// ownDir creates a directory if it is missing and verifies that only the effective user has access to it.
func ownDir(dir string) error {
	info, err := os.Lstat(dir)
	if errors.Is(err, fs.ErrNotExist) {
		err = os.Mkdir(dir, 0o700)
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
		info, err = os.Lstat(dir)
	}
	switch {
	case err != nil:
		return err
	case info.Mode()&fs.ModeSymlink != 0:
		return fmt.Errorf("%s is a symlink; name the directory itself", dir)
	case !info.IsDir():
		return fmt.Errorf("%s is not a directory", dir)
	case owner(info) != os.Geteuid():
		return fmt.Errorf("%s belongs to uid %d and this process runs as uid %d; remove it, or name another with --cache-dir", dir, owner(info), os.Geteuid())
	case info.Mode().Perm() != 0o700:
		return fmt.Errorf("%s has mode %04o and must have 0700, since it holds executable code; remove it and gyrum recreates it", dir, info.Mode().Perm())
	}
	return nil
}

func owner(info fs.FileInfo) int { return int(info.Sys().(*syscall.Stat_t).Uid) }
