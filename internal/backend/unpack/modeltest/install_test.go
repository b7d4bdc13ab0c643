// Package modeltest tests package unpack on the model host. Beside the private tests of unpack, these would make go test compile
// engine/host a second time.
package modeltest

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/seed"
)

// install unpacks at /opt/a an archive whose files all contain its version.
func install(t *testing.T, fs *hosttest.FS, uid uint32, version string, names ...string) error {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, name := range names {
		w.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(version))})
		io.WriteString(w, version)
	}
	w.Close()
	a, err := archive.Open(t.Context(), io.NewSectionReader(bytes.NewReader(b.Bytes()), 0, int64(b.Len())), 0)
	if err != nil {
		t.Fatal(err)
	}
	return unpack.Target{Path: "/opt/a", Origin: version}.Install(t.Context(), files.NewWriteTree(fs, 0), a, files.Owner{Mode: 0o755, UID: uid, GID: uid})
}

func firstVersion(t *testing.T, uid uint32) (*hosttest.FS, *hosttest.Power) {
	power := hosttest.NewPower()
	fs := hosttest.NewFS(power)
	fs.AddDir("/opt", 0o755, 0, 0)
	if err := install(t, fs, uid, "1", "bin/app", "lib/old.jar", "logs/README", "to-dir", "to-file/f"); err != nil {
		t.Fatal(err)
	}
	fs.AddFile("/opt/a/logs/app.log", "data", 0o600)
	return fs, power
}

func TestUpgradeSurvivesAPowerCutAtEveryStep(t *testing.T) {
	const list = "/opt/a/" + unpack.ListName
	second := []string{"bin/app", "new/f", "to-dir/f", "to-file"}
	clean, _ := firstVersion(t, 0)
	err := install(t, clean, 33, "2", second...)
	want := clean.Dump(list)
	if log, _ := clean.Content("/opt/a/logs/app.log"); err != nil || log != "data" || want["/opt/a/lib"] != "" || want["/opt/a/new/f"] == "" {
		t.Fatal(want, err)
	}
	random := seed.Rand(t)
	for cut, finished := 0, false; !finished; cut++ {
		fs, power := firstVersion(t, 0)
		power.Cut(cut)
		finished = install(t, fs, 33, "2", second...) == nil
		power.Restore()
		fs.Crash(func(int, hosttest.Change) bool { return random.IntN(2) == 0 })
		s, err := unpack.Target{Path: "/opt/a", Origin: "2"}.Compare(files.Tree{FS: fs})
		if err == nil && (!s.Current || s.Changed != nil) {
			err = install(t, fs, 33, "2", second...)
		}
		if got := fs.Dump(list); err != nil || !maps.Equal(got, want) {
			t.Fatalf("cut after %d effects: %v\n got %v\nwant %v", cut, err, got, want)
		}
	}
}

func TestInstallRefusesBeforeAnyChange(t *testing.T) {
	for name, want := range map[string]string{"logs/app.log": "overwrite a file", "logs/app.log/f": "overwrite a file", "logs": "overwrite a directory", "private/f": "could have moved"} {
		fs, _ := firstVersion(t, 33)
		fs.AddDir("/opt/a/private", 0o700, 0, 0)
		fs.AddFile("/opt/a/private/key", "key", 0o644)
		before := fs.Dump()
		if err := install(t, fs, 33, "2", "bin/app", name); err == nil || !strings.Contains(err.Error(), want) || !maps.Equal(before, fs.Dump()) {
			t.Errorf("%s: %v, %v", name, err, fs.Dump())
		}
	}
}

// The first releases listed no directories, and kept the modes of the archive.
func TestListWithoutDirectories(t *testing.T) {
	for _, c := range []struct {
		dir, file, uid uint32
		want           []string
	}{{0o775, 0o664, 0, nil}, {0o777, 0o4755, 0, []string{"bin", "bin/app"}}, {0o755, 0o644, 33, []string{"bin/app"}}} {
		fs := hosttest.NewFS(hosttest.NewPower())
		fs.AddDir("/opt/a/bin", c.dir, 0, 0)
		fs.Add("/opt/a/bin/app", fsys.Info{Kind: fsys.KindFile, Mode: c.file, UID: c.uid}, "1")
		fs.AddLink("/opt/a/run", "bin/app", 0)
		fs.AddFile("/opt/a/.gyrum-download", fmt.Sprintf("aa strip=1 for 0:0\n%04o 1 \"%x\" \"bin/app\"\n0777 0 \"bin/app\" \"run\"\n", c.file, sha256.Sum256([]byte("1"))), 0o644)
		s, err := unpack.Target{Path: "/opt/a", Origin: "aa strip=1"}.Compare(files.Tree{FS: fs})
		if err != nil || !s.Current || !slices.Equal(s.Changed, c.want) {
			t.Errorf("%+v: %+v, %v", c, s, err)
		}
	}
}

func TestNewerListIsLeftAlone(t *testing.T) {
	fs, _ := firstVersion(t, 0)
	fs.AddFile("/opt/a/"+unpack.ListName, "gyrum-download/2\n", 0o644)
	before := fs.Dump()
	if err := install(t, fs, 0, "2", "bin/app"); !errors.Is(err, drift.ErrNewer) || !maps.Equal(before, fs.Dump()) {
		t.Error(err, fs.Dump())
	}
}

func TestARecursiveDirectoryOwnsItsContents(t *testing.T) {
	fs, _ := firstVersion(t, 0)
	fs.AddDir("/opt/a/logs", 0o755, 33, 0)
	fs.Add("/opt/a/logs/README", fsys.Info{Kind: fsys.KindFile, Mode: 0o644, UID: 33}, "1")
	for recursive, want := range map[bool][]string{false: {"logs/README"}, true: nil} {
		claims := map[string]unpack.Claim{"logs": {Access: fsys.KindDirectory, Owner: true, Recursive: recursive}}
		s, err := unpack.Target{Path: "/opt/a", Origin: "1", Claims: claims}.Compare(files.Tree{FS: fs})
		if err != nil || !slices.Equal(s.Changed, want) {
			t.Errorf("recursive %t: %+v, %v", recursive, s, err)
		}
	}
}
