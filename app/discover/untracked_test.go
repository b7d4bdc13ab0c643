package discover

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"gyrum.ai/internal/system/pkgdb"
)

func TestBelow(t *testing.T) {
	dir := t.TempDir()
	packages := t.TempDir()
	for _, name := range []string{"declared", "packaged", "foreign", "a/b/declared", "a/foreign", "unknown/x", "unknown/y"} {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.WriteFile(packages+"/p.list", []byte("/.\n"+dir+"/packaged\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	link := t.TempDir() + "/link"
	if err := errors.Join(os.Symlink(dir, link), os.WriteFile(dir+"/odd\xff", nil, 0o644)); err != nil {
		t.Fatal(err)
	}
	want := []string{dir + "/a/foreign", dir + "/foreign", dir + `/odd\xff`, dir + "/unknown/"}
	for _, folder := range []string{dir, link} {
		found, err := Untracked(folder, packages, []string{dir + "/declared", link + "//a/b/declared"})
		if err != nil || !slices.Equal(found, want) {
			t.Errorf("%s: %q, %v, want %q", folder, found, err, want)
		}
	}
}

// On most systems, /bin is a symlink. Packages have it, too, and not only what it leads to.
func TestThePackagedLinkAtTheTop(t *testing.T) {
	packages := t.TempDir()
	if err := os.WriteFile(packages+"/p.list", []byte("/.\n/bin\n/bin/sh\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	known := map[string]bool{}
	if err := addPackaged(known, pkgdb.Dpkg{Info: packages}, "/"); err != nil || !known["/bin"] {
		t.Errorf("%v, %v", known, err)
	}
}
