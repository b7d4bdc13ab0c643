package host_test

import (
	"strings"
	"sync"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/account"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/seed"
)

// exchanging calls exchange after each question about a name.
type exchanging struct {
	fsys.ReadDir
	exchange func()
}

func (d exchanging) OpenDir(name string) (fsys.ReadDir, error) {
	sub, err := d.ReadDir.OpenDir(name)
	return exchanging{sub, d.exchange}, err
}

func (d exchanging) Open(name string) (fsys.OpenFile, error) {
	defer d.exchange()
	return d.ReadDir.Open(name)
}

func (d exchanging) Lstat(name string) (fsys.Info, error) {
	defer d.exchange()
	return d.ReadDir.Lstat(name)
}

type exchangingFS struct {
	fsys.ReadFS
	exchange func()
}

func (f exchangingFS) Root() (fsys.ReadDir, error) {
	root, err := f.ReadFS.Root()
	return exchanging{root, f.exchange}, err
}

// A user exchanges a managed file with a private one of root while gyrum records what it replaces. An undo must not give
// the private content to the user.
func TestAnUndoGetsContentAndOwnerOfOneFile(t *testing.T) {
	const user, private = 1000, "private"
	res := declare(`{"type":"file","id":"file:/team/f","path":"/team/f","content":"new"}`)
	moments, seen := seed.Rand(t), map[string]int{}
	for range 200 {
		s := newStage(t, res)
		s.fs.Add("/team", fsys.Info{Kind: fsys.KindDirectory, Mode: 0o2775, GID: 50}, "")
		s.fs.Add("/team/f", fsys.Info{Kind: fsys.KindFile, Mode: 0o644, UID: user, GID: user}, "")
		s.fs.AddFile("/team/private", private, 0o600)
		root, err := s.fs.WritableRoot()
		if err != nil {
			t.Fatal(err)
		}
		team, err := root.OpenWritable("team")
		if err != nil {
			t.Fatal(err)
		}
		var exchanging sync.Mutex // gyrum reads on several goroutines
		exchange := func() {
			exchanging.Lock()
			defer exchanging.Unlock()

			if moments.IntN(2) == 0 {
				_, _, _ = team.Rename("f", "x"), team.Rename("private", "f"), team.Rename("x", "private")
			}
		}
		s.r = host.NewReader(host.ReadConfig{
			FS: exchangingFS{s.fs, exchange}, StateDir: "/var/lib/gyrum", Accounts: account.New(files.Tree{FS: s.fs}, nil),
			Packages: packageLog{}, Units: s.units, Secrets: s.secrets,
		}, []drift.Resource{res})
		s.w = host.NewWriter(s.r, host.WriteConfig{FS: s.fs}, func(_ string, effects ...host.Effect) error {
			e := effects[0]
			_, sum, _ := strings.Cut(e.Before, ":")
			kept, _ := s.fs.Content("/var/lib/gyrum/contents/" + sum)
			if kept == private && e.Was.Kind == fsys.KindFile && e.Was.UID == user {
				t.Fatalf("an undo would give the private content to the user: %+v", e)
			}
			seen[kept]++
			return nil
		})
		s.do("file_replace", replace("file:/team/f", "/team/f", "0644", "root", "root"))
	}
	if seen[private] == 0 {
		t.Error("the private content was never replaced, so this test shows nothing")
	}
}
