package own

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Program returns the path of a program that is installed with the running one: beside it, or in ../lib/gyrum.
func Program(name string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", err
	}
	self = strings.TrimSuffix(self, " (deleted)") // a newer version has replaced it
	if real, err := filepath.EvalSymlinks(self); err == nil {
		self = real
	}
	beside := filepath.Join(filepath.Dir(self), name)
	for _, path := range []string{beside, filepath.Join(filepath.Dir(self), "../lib/gyrum", name)} {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			return path, nil
		}
	}
	return "", fmt.Errorf("the program %s is missing: %w", beside, fs.ErrNotExist)
}
