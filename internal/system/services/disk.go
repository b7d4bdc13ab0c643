package services

import (
	"os"
	"path/filepath"
	"strings"
)

// maxFileSize is the size above which a file is not taken for a configuration.
const maxFileSize = 4 << 20

// Disk returns the files below a directory that stands for the root, which is "/" on a real host.
func Disk(root string) Files {
	return disk(strings.TrimSuffix(root, "/"))
}

type disk string

func (d disk) Read(file string) []byte {
	info, err := os.Stat(string(d) + file)
	if err != nil || !info.Mode().IsRegular() || info.Size() > maxFileSize {
		return nil
	}
	content, _ := os.ReadFile(string(d) + file) // an unreadable file names nothing
	return content
}

func (d disk) Glob(pattern string) []string {
	found, _ := filepath.Glob(string(d) + pattern) // a malformed pattern matches nothing
	for i, file := range found {
		found[i] = strings.TrimPrefix(file, string(d))
	}
	return found
}

func (d disk) Resolve(file string) string {
	real, err := filepath.EvalSymlinks(string(d) + file)
	if err != nil {
		return file
	}
	return strings.TrimPrefix(real, string(d))
}
