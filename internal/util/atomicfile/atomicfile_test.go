package atomicfile

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// holds checks that a directory has only one file, with a content and a mode.
func holds(t *testing.T, name, content string, mode fs.FileMode) {
	t.Helper()
	entries, err := os.ReadDir(filepath.Dir(name))
	must(t, err)
	info, err := os.Lstat(name)
	must(t, err)
	if got, _ := os.ReadFile(name); string(got) != content || info.Mode() != mode || len(entries) != 1 {
		t.Errorf("%s has %q and mode %v, beside %v; want %q and %v", name, got, info.Mode(), entries, content, mode)
	}
}

func TestModes(t *testing.T) {
	defer syscall.Umask(syscall.Umask(0o027))
	name := filepath.Join(t.TempDir(), strings.Repeat("ü", 127))
	for o, want := range map[Options]fs.FileMode{{}: 0o600, {Cache: true}: 0o600, {Mode: 0o644}: 0o640, {Mode: 0o644, Exact: true}: 0o644} {
		must(t, Write(name, []byte("new"), o))
		holds(t, name, "new", want)
	}
}

func TestLinksAreReplaced(t *testing.T) {
	for _, link := range []func(string, string) error{os.Symlink, os.Link} {
		victim, name := filepath.Join(t.TempDir(), "victim"), filepath.Join(t.TempDir(), "a")
		must(t, errors.Join(os.WriteFile(victim, []byte("old"), 0o600), link(victim, name)))
		must(t, Write(name, []byte("new"), Options{}))
		holds(t, name, "new", 0o600)
		holds(t, victim, "old", 0o600)
	}
}

func TestAFailureLeavesTheOldFile(t *testing.T) {
	t.Chdir(t.TempDir())
	must(t, Write("a", []byte("old"), Options{}))
	err := Stream("a", Options{}, func(w io.Writer) error {
		io.WriteString(w, "half")
		return io.ErrUnexpectedEOF
	})
	if !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Error(err)
	}
	holds(t, "a", "old", 0o600)
}

func TestARootConfinesTheName(t *testing.T) {
	dir, outside := t.TempDir(), t.TempDir()
	must(t, errors.Join(os.Symlink(outside, dir+"/out"), os.Mkdir(dir+"/in", 0o700)))
	root, err := os.OpenRoot(dir)
	must(t, err)
	defer root.Close()
	must(t, Write("in/a", []byte("new"), Options{Root: root}))
	holds(t, dir+"/in/a", "new", 0o600)
	for _, name := range []string{"out/a", "../a", "in"} {
		if Write(name, nil, Options{Root: root}) == nil {
			t.Errorf("%s was written", name)
		}
	}
	if left, _ := filepath.Glob(dir + "/.*"); len(left) > 0 {
		t.Errorf("%v was left", left)
	}
}
