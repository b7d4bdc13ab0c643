// Package unconfirmed names what a host keeps only until a change is confirmed: encrypted copies of replaced secrets, and copies of
// replaced downloads and removed directories.
package unconfirmed

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// Suffix ends the name of such a copy in the directory contents of the state directory.
const Suffix = ".unconfirmed"

// DeleteCopies deletes all such copies.
func DeleteCopies(stateDir string) error {
	dir := filepath.Join(stateDir, "contents")
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), Suffix) {
			err = errors.Join(err, os.Remove(filepath.Join(dir, entry.Name())))
		}
	}
	return err
}
