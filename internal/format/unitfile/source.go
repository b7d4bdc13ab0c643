package unitfile

import (
	"errors"
	"io/fs"
	"os"
	"syscall"
)

// Source provides the files of units: those on a disk, or those that a plan will leave.
type Source struct {
	// Names returns the entries of a directory, or none if there is no such directory.
	Names func(dir string) ([]string, error)
	// Target returns what a symbolic link contains, or "" for anything else.
	Target func(file string) string
	// Read returns the content of the regular file to which a path leads, or nil if there is none.
	Read func(file string) ([]byte, error)
	// Declared has further paths for which Read may have a content, although Names lists neither them nor their directories.
	Declared []string
}

// Disk returns the files of this machine.
func Disk() Source { return Source{Names: diskNames, Target: diskTarget, Read: diskRead} }

func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

func diskNames(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	if isMissing(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	return names, nil
}

func diskTarget(file string) string {
	target, err := os.Readlink(file)
	if err != nil {
		return "" // it is no link, or Read reports the error
	}
	return target
}

func diskRead(file string) ([]byte, error) {
	info, err := os.Stat(file)
	switch {
	case isMissing(err):
		return nil, nil
	case err != nil:
		return nil, err
	case !info.Mode().IsRegular():
		return nil, nil
	}
	return os.ReadFile(file)
}
