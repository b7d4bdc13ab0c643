//go:build linux

package plugin

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"testing/fstest"

	"gyrum.ai/engine/plugin/internal/codecache"
	"gyrum.ai/internal/util/tinywasm"
)

// cacheTry opens a store with the tiny module and the cache folder dir, uses the module, and returns the log. The
// module must work even if the folder is unusable.
func cacheTry(t *testing.T, dir string) string {
	t.Helper()
	var mu sync.Mutex
	var log []string
	s, err := NewStore(fstest.MapFS{
		"probe.json":         {Data: []byte(probeManifest)},
		"probe.observe.wasm": {Data: tinyModule},
	}, CacheConfig{Dir: dir}, func(line string) {
		mu.Lock()
		defer mu.Unlock()
		log = append(log, line)
	}, ProgramsOwn(), WithLimits(testLimits()))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if o := observeOne(t, s, &fakeHost{}, probeResource("/a")); string(o[0].Observed) != `{"tiny":true}` {
		t.Fatalf("%+v", o[0].Unobservable)
	}
	return strings.Join(log, "\n")
}

var tinyModule = tiny(`{"results":[{"observed":{"tiny":true}}]}`, func(m *tinywasm.Module) { m.Import(moduleCall, "input", "i>") })

func compiledFiles(t *testing.T, dir string) (files []string) {
	t.Helper()
	err := filepath.WalkDir(filepath.Join(dir, codecache.CompiledDir), func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() && d.Name() != codecache.SealName && d.Name() != codecache.OutlineName {
			files = append(files, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

func TestTheCacheIsMadeAndUsed(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "not", "yet", "there")
	if log := cacheTry(t, dir); log != "" {
		t.Error(log)
	}
	files := compiledFiles(t, dir)
	if len(files) != 1 {
		t.Fatalf("entries %v", files)
	}
	before, err := os.Stat(files[0])
	if err != nil {
		t.Fatal(err)
	}
	if log := cacheTry(t, dir); log != "" {
		t.Error(log)
	}
	if after, err := os.Stat(files[0]); err != nil || !os.SameFile(before, after) {
		t.Errorf("the entry was not used but written anew: %v", err)
	}
	for _, path := range append(files, dir, filepath.Join(dir, codecache.CompiledDir)) {
		if info, err := os.Stat(path); err != nil || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s is open to others: %v %v", path, info.Mode(), err)
		}
	}
}

func TestDamagedEntriesAreCompiledAnew(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cache")
	cacheTry(t, dir)
	path := compiledFiles(t, dir)[0]
	sound, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	damage := map[string][]byte{"empty": {}, "truncated": sound[:len(sound)/2], "longer": append(bytes.Clone(sound), 0)}
	for i := 0; i < len(sound); i += max(1, len(sound)/64) {
		flipped := bytes.Clone(sound)
		flipped[i] ^= 0x10
		damage["byte "+itoa(i)] = flipped
	}
	for name, content := range damage {
		if err := os.WriteFile(path, content, 0o600); err != nil {
			t.Fatal(err)
		}
		cacheTry(t, dir)
		if got, err := os.ReadFile(path); err != nil || !bytes.Equal(got, sound) {
			t.Errorf("%s: not made anew: %v", name, err)
		}
	}
	// A damaged entry whose seal file has matching checksums.
	if err := os.WriteFile(path, sound[:100], 0o600); err != nil {
		t.Fatal(err)
	}
	if err := codecache.Seal(filepath.Dir(filepath.Dir(path))); err != nil {
		t.Fatal(err)
	}
	if log := cacheTry(t, dir); !strings.Contains(log, "recompiling") {
		t.Errorf("log: %s", log)
	}
	if got, _ := os.ReadFile(path); !bytes.Equal(got, sound) {
		t.Error("not made anew")
	}
}

// An earlier release has left no outline.
func TestAnEntryWithoutItsOutlineIsCompiledAnew(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cache")
	cacheTry(t, dir)
	entry := filepath.Dir(filepath.Dir(compiledFiles(t, dir)[0]))
	outline := filepath.Join(entry, codecache.OutlineName)
	sound, err := os.ReadFile(outline)
	if err != nil {
		t.Fatal(err)
	}
	for name, damage := range map[string]func() error{
		"missing":   func() error { return errors.Join(os.Remove(outline), codecache.Seal(entry)) },
		"truncated": func() error { return os.WriteFile(outline, sound[:len(sound)/2], 0o600) },
	} {
		if err := damage(); err != nil {
			t.Fatal(err)
		}
		cacheTry(t, dir)
		got, err := os.ReadFile(outline)
		if err != nil || !bytes.Equal(got, sound) {
			t.Errorf("%s: not made anew: %v", name, err)
		}
	}
}

// Other users could change each of these folders. The store must not load anything from them or write to them.
func TestFoldersThatAreNotTrusted(t *testing.T) {
	mkdir := func(path string, mode fs.FileMode) {
		t.Helper()
		if err := os.MkdirAll(path, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
	}
	chown := func(path string) {
		t.Helper()
		if err := os.Lchown(path, 65534, 65534); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		want  string
		setup func(base string) (dir string)
	}{
		"loose mode":  {"mode 0755", func(b string) string { mkdir(b+"/c", 0o755); return b + "/c" }},
		"group's":     {"mode 0770", func(b string) string { mkdir(b+"/c", 0o770); return b + "/c" }},
		"world's":     {"mode 0777", func(b string) string { mkdir(b+"/c", 0o777); return b + "/c" }},
		"open parent": {"can be written by others", func(b string) string { mkdir(b+"/p", 0o777); return b + "/p/c" }},
		"open group":  {"can be written by others", func(b string) string { mkdir(b+"/p", 0o770); return b + "/p/c" }},
		"open far":    {"can be written by others", func(b string) string { mkdir(b+"/p", 0o777); mkdir(b+"/p/q", 0o700); return b + "/p/q/c" }},
		"foreign":     {"belongs to uid 65534", func(b string) string { mkdir(b+"/c", 0o700); chown(b + "/c"); return b + "/c" }},
		"foreign far": {"belongs to uid 65534", func(b string) string { mkdir(b+"/p", 0o755); chown(b + "/p"); return b + "/p/c" }},
		"a file":      {"not a directory", func(b string) string { os.WriteFile(b+"/c", nil, 0o600); return b + "/c" }},
		"a link":      {"is a symlink", func(b string) string { mkdir(b+"/real", 0o700); os.Symlink("real", b+"/c"); return b + "/c" }},
		"foreign link": {"symlink", func(b string) string {
			mkdir(b+"/real", 0o700)
			os.Symlink("real", b+"/l")
			chown(b + "/l")
			return b + "/l/c"
		}},
		"link to open": {"can be written by others", func(b string) string {
			mkdir(b+"/p", 0o777)
			mkdir(b+"/p/real", 0o700)
			os.Symlink("p/real", b+"/l")
			return b + "/l/c"
		}},
		"link loop": {"too many symlinks", func(b string) string { os.Symlink("l", b+"/l"); return b + "/l/c" }},
		"no folder": {"not a directory", func(b string) string { os.WriteFile(b+"/f", nil, 0o600); return b + "/f/c" }},
	} {
		t.Run(name, func(t *testing.T) {
			if os.Geteuid() != 0 && (strings.HasPrefix(name, "foreign") || name == "open group") {
				t.Skip("needs root: an ordinary user cannot give files away, and that user's private group is trusted")
			}
			dir := c.setup(t.TempDir())
			if log := cacheTry(t, dir); !strings.Contains(log, c.want) {
				t.Errorf("the log lacks %q: %s", c.want, log)
			}
			if list, _ := os.ReadDir(dir); len(list) > 1 || len(list) == 1 && list[0].Name() != "real" {
				t.Errorf("something was left there: %v", list)
			}
		})
	}
}

// In a sticky directory such as /tmp, other users cannot move the files of this user. The same is true for a symlink
// that belongs to this user.
func TestFoldersThatAreTrusted(t *testing.T) {
	base := t.TempDir()
	if err := os.Mkdir(filepath.Join(base, "tmp"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(filepath.Join(base, "tmp"), 0o777|fs.ModeSticky); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink("tmp", filepath.Join(base, "link")); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{"tmp/c", "link/d", "plain"} {
		if log := cacheTry(t, filepath.Join(base, dir)); log != "" {
			t.Errorf("%s: %s", dir, log)
		}
	}
}

func TestAFolderThatCannotBeWritten(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cache")
	cacheTry(t, dir)
	mountReadOnly(t, dir)
	if log := cacheTry(t, dir); strings.Contains(log, "compil") {
		t.Errorf("a sound entry needs no writing: %s", log)
	}
	if err := syscall.Unmount(dir, 0); err != nil {
		t.Fatal(err)
	}
	empty(dir)
	mountReadOnly(t, dir)
	if log := cacheTry(t, dir); !strings.Contains(log, "read-only file system") {
		t.Errorf("log: %s", log)
	}
}

func TestAFullDisk(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root: mounts a small file system")
	}
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=4k,mode=0700"); err != nil {
		t.Skipf("needs mount(2): %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	if err := os.WriteFile(filepath.Join(dir, "other"), make([]byte, 4096), 0o600); err != nil {
		t.Fatal(err)
	}
	if log := cacheTry(t, dir); !strings.Contains(log, "no space left") {
		t.Errorf("log: %s", log)
	}
}

// mountReadOnly mounts a folder read-only over itself. This prevents root from writing too.
func mountReadOnly(t *testing.T, dir string) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root: mounts a folder read-only")
	}
	if err := syscall.Mount(dir, dir, "", syscall.MS_BIND, ""); err != nil {
		t.Skipf("needs mount(2): %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	if err := syscall.Mount("", dir, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""); err != nil {
		t.Fatal(err)
	}
}

// Several processes may use the same cache folder. Their stores must work even if the folder is empty or damaged.
func TestStoresThatShareACache(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "cache")
	for round := range 3 {
		var wg sync.WaitGroup
		for range 8 {
			wg.Go(func() { cacheTry(t, dir) })
		}
		wg.Wait()
		if round == 1 {
			cacheTry(t, dir) // concurrent stores may leave the folder empty, so fill it with a single one
			path := compiledFiles(t, dir)[0]
			if err := os.Truncate(path, 40); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// empty removes all files from a cache folder. This does not disturb another process that loads from the folder: it has
// already opened or read the files.
func empty(dir string) {
	list, _ := os.ReadDir(dir)
	for _, e := range list {
		_ = os.RemoveAll(filepath.Join(dir, e.Name()))
	}
}
