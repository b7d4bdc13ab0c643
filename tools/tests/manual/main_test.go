// Package manual checks the links, completeness and terminology of the documentation and of user-facing strings.
package manual

import (
	"io/fs"
	"os"
	"path"
	"slices"
	"testing"
)

var repository = os.DirFS("../../..")

// sources returns the repository's files with one of the extensions, without test data and build output.
func sources(t *testing.T, extensions ...string) []string {
	t.Helper()
	var names []string
	err := fs.WalkDir(repository, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case !d.IsDir():
			if slices.Contains(extensions, path.Ext(name)) {
				names = append(names, name)
			}
		case name != "." && d.Name()[0] == '.', slices.Contains([]string{"bin", "dist", "node_modules", "testdata"}, d.Name()):
			return fs.SkipDir
		}
		return nil
	})
	if err != nil || len(names) == 0 {
		t.Fatalf("found %d %v files: %v", len(names), extensions, err)
	}
	return names
}

func read(t *testing.T, name string) string {
	t.Helper()
	raw, err := fs.ReadFile(repository, name)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}
