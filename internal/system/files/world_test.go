package files_test

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"

	"gyrum.ai/engine/host/hosttest"
)

// world is a file system for tests: the model, or the kernel's below a temporary folder, on a disk and on tmpfs.
type world struct {
	name string
	files.WriteTree
	// me owns the files of a test, unless it asks for another owner.
	me, group uint32
	add       func(p string, info fsys.Info, content string)
	content   func(p string) (string, bool)
	names     func(p string) []string
	root      string // empty for the model
	// attributes sets extended attributes. twin makes a hard link.
	attributes func(p string, attrs map[string][]byte)
	twin       func(from, to string)
}

// worlds returns both file systems. Tests that need other owners use only the model, unless they run as root.
func worlds(t *testing.T, foreign bool) []*world {
	ws := []*world{modelWorld()}
	if !foreign || os.Geteuid() == 0 {
		ws = append(ws, kernelWorld(t, "kernel", t.TempDir()))
		if root, err := os.MkdirTemp("/dev/shm", "gyrum-test-"); err == nil {
			t.Cleanup(func() { os.RemoveAll(root) })
			ws = append(ws, kernelWorld(t, "tmpfs", root))
		}
	}
	return ws
}

func modelWorld() *world {
	fs := hosttest.NewFS(hosttest.NewPower())
	w := &world{name: "model", WriteTree: files.NewWriteTree(fs, 0), add: fs.Add, content: fs.Content}
	w.names = func(p string) []string { return list(fs, p) }
	w.attributes, w.twin = fs.SetAttributes, fs.AddHardLink
	return w
}

func kernelWorld(t *testing.T, name, root string) *world {
	if err := os.Chmod(root, 0o755); err != nil {
		t.Fatal(err)
	}
	fs := fsys.System(root)
	w := &world{name: name, root: root, WriteTree: files.NewWriteTree(fs, uint32(os.Geteuid())), me: uint32(os.Geteuid()), group: uint32(os.Getegid())}
	w.add = func(p string, info fsys.Info, content string) { addReal(t, w, root+p, info, content) }
	w.content = func(p string) (string, bool) {
		raw, err := os.ReadFile(root + p)
		return string(raw), err == nil
	}
	w.names = func(p string) []string { return list(fs, p) }
	w.attributes = func(p string, attrs map[string][]byte) {
		for name, value := range attrs {
			if err := unix.Setxattr(root+p, name, value, 0); err != nil {
				t.Fatal(err)
			}
		}
	}
	w.twin = func(from, to string) {
		if err := os.Link(root+from, root+to); err != nil {
			t.Fatal(err)
		}
	}
	return w
}

func addReal(t *testing.T, w *world, p string, info fsys.Info, content string) {
	t.Helper()
	must := func(err error) {
		if err != nil {
			t.Helper()
			t.Fatal(err)
		}
	}
	must(os.MkdirAll(filepath.Dir(p), 0o755))
	switch info.Kind {
	case fsys.KindFile:
		must(os.WriteFile(p, []byte(content), 0o600))
	case fsys.KindDirectory:
		must(os.Mkdir(p, 0o700))
	case fsys.KindSymlink:
		must(os.Symlink(content, p))
	case fsys.KindFIFO:
		must(unix.Mkfifo(p, 0o600))
	default:
		t.Fatalf("cannot make a %s", info.Kind)
	}
	if os.Geteuid() == 0 {
		must(os.Lchown(p, int(info.UID), int(info.GID)))
	}
	if info.Kind != fsys.KindSymlink {
		must(unix.Chmod(p, info.Mode))
	}
}

func list(fs fsys.ReadFS, p string) []string {
	dir, err := fs.Root()
	for _, name := range splitPath(p) {
		if err != nil {
			return nil
		}
		dir, err = dir.OpenDir(name)
	}
	if err != nil {
		return nil
	}
	names, _ := dir.Names("", 1000)
	return names
}

func splitPath(p string) []string {
	var out []string
	for p != "/" && p != "" {
		out = append([]string{filepath.Base(p)}, out...)
		p = filepath.Dir(p)
	}
	return out
}

func (w *world) file(p, content string, mode uint32) {
	w.add(p, fsys.Info{Kind: fsys.KindFile, Mode: mode, UID: w.me, GID: w.group}, content)
}

func (w *world) dir(p string, mode uint32) {
	w.add(p, fsys.Info{Kind: fsys.KindDirectory, Mode: mode, UID: w.me, GID: w.group}, "")
}

func (w *world) link(p, target string) {
	w.add(p, fsys.Info{Kind: fsys.KindSymlink, UID: w.me, GID: w.group}, target)
}

// mine is the owner of the one who runs the tests.
func (w *world) mine(mode uint32) files.Owner {
	return files.Owner{Mode: mode, UID: w.me, GID: w.group}
}

// is looks whether a path has this kind, mode and content.
func (w *world) is(t *testing.T, p, kind string, mode uint32, content string) {
	t.Helper()
	s, err := w.Stat(p)
	if err != nil || !s.Exists || s.Kind != kind || kind != fsys.KindSymlink && s.Mode != mode {
		t.Errorf("%s: %s is %s %04o (exists %v), %v; want %s %04o", w.name, p, s.Kind, s.Mode, s.Exists, err, kind, mode)
	}
	if have, _ := w.content(p); kind == fsys.KindFile && have != content {
		t.Errorf("%s: %s holds %q, want %q", w.name, p, have, content)
	}
}
