package files_test

import (
	"encoding/json"
	"fmt"
	"io"
	"testing"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/util/seed"
)

// counting counts how often a directory is opened, and how many are open.
type counting struct {
	fsys.ReadFS
	opened, open int
}

func (c *counting) Root() (fsys.ReadDir, error) { return c.count(c.ReadFS.Root()) }

func (c *counting) count(dir fsys.ReadDir, err error) (fsys.ReadDir, error) {
	if err != nil {
		return nil, err
	}
	c.opened++
	c.open++
	return countedDir{dir, c}, nil
}

type countedDir struct {
	fsys.ReadDir
	counts *counting
}

func (d countedDir) OpenDir(name string) (fsys.ReadDir, error) {
	return d.counts.count(d.ReadDir.OpenDir(name))
}

func (d countedDir) Close() error {
	d.counts.open--
	return d.ReadDir.Close()
}

func TestFilesOfOneDirectoryTakeOneWalk(t *testing.T) {
	fs := hosttest.NewFS(hosttest.NewPower())
	for _, name := range []string{"/etc/d/a", "/etc/d/b", "/etc/e/a"} {
		fs.AddFile(name, name, 0o644)
	}
	c := &counting{ReadFS: fs}
	tree := files.Tree{FS: c, DirCache: &files.DirCache{}}
	look := func(p string, exists bool) {
		t.Helper()
		s, err := tree.Stat(p)
		if err != nil || s.Exists != exists {
			t.Errorf("%s: %+v, %v", p, s, err)
		}
		if _, err := tree.Sum(p, files.MaxContent); (err == nil) != exists {
			t.Errorf("%s: %v", p, err)
		}
	}
	for range 3 {
		look("/etc/d/a", true)
		look("/etc/d/b", true)
		look("/etc/e/a", true)
	}
	if c.opened != 4 {
		t.Errorf("%d directories were opened for /, /etc, /etc/d and /etc/e", c.opened)
	}
	// The content of a cached directory is read again each time, also if somebody has asked about the file before.
	if _, err := tree.Stat("/etc/d/a"); err != nil {
		t.Error(err)
	}
	fs.AddFile("/etc/d/a", "other", 0o600)
	if size, _, err := tree.Copy("/etc/d/a", io.Discard, files.MaxContent); err != nil || size != 5 || c.opened != 4 {
		t.Errorf("%d bytes and %v after opening %d directories", size, err, c.opened)
	}
	// After Forget, a directory that replaced the cached one is found.
	fs.AddLink("/etc/d", "/etc/e", 0)
	tree.DirCache.Forget()
	look("/etc/d/b", false)
	look("/etc/d/a", true)
}

// More directories are used than the cache can hold, and some paths are asked for with and without the ownership
// checks.
func TestKeptDirectoriesAreBounded(t *testing.T) {
	fs := hosttest.NewFS(hosttest.NewPower())
	c := &counting{ReadFS: fs}
	tree := files.Tree{FS: c, DirCache: &files.DirCache{}}
	const n = 300
	path := func(i int) string { return fmt.Sprintf("/srv/%d/x", i) }
	for i := range n {
		fs.AddFile(path(i), "x", 0o644)
	}
	for i := range n {
		if s, err := tree.Stat(path(i)); err != nil || !s.Exists {
			t.Fatalf("%+v, %v", s, err)
		}
	}
	const all = n + 2 // with / and /srv
	if c.opened != all || c.open > n/2 {
		t.Errorf("%d directories were opened, and %d are still open", c.opened, c.open)
	}
	if s, err := tree.Stat(path(n - 1)); err != nil || !s.Exists || c.opened != all {
		t.Errorf("the last directory was not kept: %+v, %v", s, err)
	}
	if s, err := tree.Stat(path(0)); err != nil || !s.Exists || c.opened != all+1 {
		t.Errorf("the first directory is still kept: %+v, %v", s, err)
	}
	// A path that is refused with the checks works without them, and that must not make it work with them.
	fs.AddDir("/home/u", 0o755, 1000, 1000)
	fs.Add("/home/u/d", fsys.Info{Kind: fsys.KindDirectory, Mode: 0o755}, "")
	fs.AddFile("/home/u/d/x", "x", 0o644)
	for range 2 {
		if s, err := tree.StatUnchecked("/home/u/d/x"); err != nil || !s.Exists {
			t.Errorf("%+v, %v", s, err)
		}
		if s, err := tree.Stat("/home/u/d/x"); err == nil {
			t.Errorf("a directory of root's in one of a user's was walked through: %+v", s)
		}
	}
	tree.DirCache.Forget()
	if c.open != 0 {
		t.Errorf("%d directories are open after Forget", c.open)
	}
}

func TestAMissingDirectoryIsLookedForWithoutOpeningAnother(t *testing.T) {
	fs := hosttest.NewFS(hosttest.NewPower())
	fs.AddDir("/srv", 0o755, 0, 0)
	c := &counting{ReadFS: fs}
	tree := files.Tree{FS: c, DirCache: &files.DirCache{}}
	for range 10 {
		s, err := tree.Stat("/srv/app/conf/x")
		if err != nil || s.MissingParent != "/srv/app" {
			t.Fatalf("%+v, %v", s, err)
		}
	}
	if c.opened != 2 {
		t.Errorf("%d directories were opened for / and /srv", c.opened)
	}
	fs.AddFile("/srv/app/conf/x", "x", 0o644)
	s, err := tree.Stat("/srv/app/conf/x")
	if err != nil || !s.Exists {
		t.Errorf("the absence of the directory was cached: %+v, %v", s, err)
	}
}

// The cache changes no answer, whatever the owners, modes and symlinks on the way are.
func TestCachedDirectoriesGiveTheSameAnswers(t *testing.T) {
	random := seed.Rand(t)
	for round := range 50 {
		somePath := func() string {
			var p string
			for range 1 + random.IntN(4) {
				p += "/" + []string{"a", "b", "c"}[random.IntN(3)]
			}
			return p
		}
		fs := hosttest.NewFS(hosttest.NewPower())
		var fill func(dir string, depth int)
		fill = func(dir string, depth int) {
			for _, name := range []string{"a", "b", "c"} {
				p := dir + "/" + name
				owner := []uint32{0, 0, 0, 1000}[random.IntN(4)]
				switch kind := random.IntN(8); {
				case kind == 0:
					fs.AddFile(p, "x", 0o644)
				case kind == 1:
					fs.AddLink(p, []string{"", ".."}[random.IntN(2)]+somePath(), owner)
				case kind > 2 && depth < 3:
					fs.AddDir(p, []uint32{0o755, 0o755, 0o700, 0o1777, 0o775}[random.IntN(5)], owner, owner)
					fill(p, depth+1)
				}
			}
		}
		fill("", 0)
		plain := files.Tree{FS: fs}
		plain.Fence = plain.NewFence(somePath())
		cached := files.Tree{FS: fs, Fence: plain.Fence, DirCache: &files.DirCache{}}
		for range 100 {
			p := somePath()
			want, got := answersAbout(t, plain, p), answersAbout(t, cached, p)
			if got != want {
				t.Fatalf("round %d, %s:\nwith the cache: %s\nwithout: %s", round, p, got, want)
			}
		}
	}
}

func answersAbout(t *testing.T, tree files.Tree, p string) string {
	checked, checkedErr := tree.Stat(p)
	unchecked, uncheckedErr := tree.StatUnchecked(p)
	real, resolveErr := tree.Resolve(p)
	stats, err := json.Marshal([]files.Stat{checked, unchecked})
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(string(stats), checkedErr, uncheckedErr, real, resolveErr)
}

func TestAGlobOpensOnlyTheDirectoryThatItLists(t *testing.T) {
	fs := hosttest.NewFS(hosttest.NewPower())
	fs.AddFile("/etc/d/a.conf", "", 0o644)
	c := &counting{ReadFS: fs}
	tree := files.Tree{FS: c, DirCache: &files.DirCache{}}

	for _, test := range []struct {
		pattern       string
		found, opened int
	}{
		{"/etc/d/*.conf", 1, 5}, // the cache gets / and /etc with and without checks
		{"/etc/d/*.conf", 1, 1},
		{"/etc/missing/*", 0, 0},
	} {
		c.opened = 0
		found, err := tree.Glob(test.pattern)
		if err != nil || len(found) != test.found || c.opened != test.opened {
			t.Errorf("%s: found %v and opened %d directories: %v", test.pattern, found, c.opened, err)
		}
	}
}
