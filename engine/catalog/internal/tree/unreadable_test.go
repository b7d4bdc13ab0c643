//go:build linux

package tree_test

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
)

// Every reason why a manifest cannot be read is reported under the rule "unreadable", with a hint. Reading such a file
// never blocks.
func TestUnreadable(t *testing.T) {
	for name, c := range map[string]struct {
		make          func(path string) error
		message, hint string
	}{
		"a folder":                  {func(p string) error { return os.Mkdir(p, 0o755) }, "this is a directory, not a file", "rename the directory"},
		"a pipe":                    {func(p string) error { return unix.Mkfifo(p, 0o644) }, "this is a named pipe", "delete it"},
		"a socket":                  {func(p string) error { return unix.Mknod(p, unix.S_IFSOCK|0o644, 0) }, "this is a socket or a device", "delete it"},
		"a link to nothing":         {func(p string) error { return os.Symlink("nothing", p) }, "the link is dangling", "delete the link"},
		"a link to itself":          {func(p string) error { return os.Symlink(filepath.Base(p), p) }, "the link points to itself", "delete the link"},
		"a link to a folder":        {func(p string) error { return os.Symlink(".", p) }, "the link points to something that is not a regular file", "delete the link"},
		"a link out of the catalog": {func(p string) error { return os.Symlink("/etc/passwd", p) }, "the link points outside the catalog", "inside the catalog"},
		"a file for somebody else": {func(p string) error { return os.WriteFile(p, []byte("role: r\nversion: 1\nresources: []\n"), 0) },
			"this user may not read the file", "let the user read it"},
	} {
		for _, file := range []string{"host-roles/r.yaml", "hosts/t.yaml", "catalog.yaml"} {
			t.Run(name+" "+file, func(t *testing.T) {
				dir := fixture.NewCatalog(t, map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": "role: r\nversion: 1\nresources: []\n"})
				if err := os.RemoveAll(filepath.Join(dir, file)); err != nil {
					t.Fatal(err)
				}
				if err := c.make(filepath.Join(dir, file)); err != nil {
					t.Fatal(err)
				}
				waiting := time.AfterFunc(10*time.Second, func() { panic(name + ": whoever reads it is kept waiting") })
				defer waiting.Stop()
				var found []catalog.Finding
				opened := fixture.Open(t, dir)
				withoutRoot(func() { _, found = opened.Host("t") })
				if len(found) != 1 || found[0].Rule != catalog.RuleRead || found[0].Pos.File != file ||
					!strings.HasPrefix(found[0].Message, c.message) || !strings.Contains(found[0].Hint, c.hint) {
					t.Errorf("%q", fixture.Lines(found))
				}
			})
		}
	}
}

// withoutRoot calls f with the file permissions of an ordinary user, even when root runs the tests. The permissions
// change only for this thread (setfsuid(2)). So the catalog may have only one host and one role, because larger ones
// are read on several threads.
func withoutRoot(f func()) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if uid := os.Geteuid(); uid == 0 {
		_ = unix.Setfsuid(65534)
		defer func() { _ = unix.Setfsuid(uid) }()
	}
	f()
}
