package files_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/system/files"
)

// batchOf stages n new files in two folders, one of which the batch makes.
func batchOf(t *testing.T, fs *hosttest.FS, n int) (*files.Batch, []*files.Staged) {
	t.Helper()
	b := files.NewWriteTree(fs, 0).Batch(n)
	if err := b.Tree().MakeDirectory("/etc/new", files.Owner{Mode: 0o750}); err != nil {
		t.Fatal(err)
	}
	var all []*files.Staged
	for i := range n {
		p := fmt.Sprintf("/etc/%s%d", []string{"", "new/"}[i%2], i)
		s, err := b.Stage(p, func(w files.WriteTree) error { return w.Replace(p, []byte(p), files.Owner{Mode: 0o640}) })
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, s)
	}
	return b, all
}

// Staged files are complete and on disk, and have not taken their places. After Commit and Sync a power cut takes nothing.
func TestABatchIsDurableAfterItsSyncs(t *testing.T) {
	for _, n := range []int{2, 40} {
		fs := hosttest.NewFS(hosttest.NewPower())
		fs.AddFile("/etc/0", "old", 0o600)
		b, all := batchOf(t, fs, n)
		if err := b.Sync(); err != nil {
			t.Fatal(err)
		}
		if left := fs.Pending(); len(left) > 0 {
			t.Errorf("%d files: not on disk: %v", n, left)
		}
		if old, _ := fs.Content("/etc/0"); old != "old" {
			t.Errorf("%d files: the file holds %q before its change was committed", n, old)
		}
		for _, s := range all {
			if err := s.Commit(); err != nil {
				t.Fatal(err)
			}
		}
		if err := b.Sync(); err != nil {
			t.Fatal(err)
		}
		b.Close()
		fs.Crash(nil)
		for i := range n {
			p := fmt.Sprintf("/etc/%s%d", []string{"", "new/"}[i%2], i)
			if got, _ := fs.Content(p); got != p {
				t.Errorf("%d files: after a power cut %s holds %q", n, p, got)
			}
		}
	}
}

// Many files cost two syncs, few cost one for each file and folder.
func TestManyFilesAreSyncedTogether(t *testing.T) {
	for n, want := range map[int]int{4: 4 + 2 + 2 + 1, 40: 2} {
		fs := hosttest.NewFS(hosttest.NewPower())
		fs.AddDir("/etc", 0o755, 0, 0)
		syncs := 0
		fs.Inject = func(call, _ string) error {
			if call == "sync" {
				syncs++
			}
			return nil
		}
		b, all := batchOf(t, fs, n)
		err := b.Sync()
		for _, s := range all {
			err = errors.Join(err, s.Commit())
		}
		if err = errors.Join(err, b.Sync()); err != nil || syncs != want {
			t.Errorf("%d files: %d syncs, want %d; %v", n, syncs, want, err)
		}
	}
}

func TestADroppedBatchLeavesNothingBehind(t *testing.T) {
	fs := hosttest.NewFS(hosttest.NewPower())
	fs.AddFile("/etc/0", "old", 0o600)
	b, all := batchOf(t, fs, 20)
	for _, s := range slices.Backward(all) {
		if err := s.Drop(); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.Tree().RemoveDirectory("/etc/new"); err != nil {
		t.Fatal(err)
	}
	b.Close()
	s, err := files.NewWriteTree(fs, 0).Stat("/etc/new")
	names, _, _ := files.Tree{FS: fs}.Names("/etc", 100)
	if err != nil || s.Exists || !slices.Equal(names, []string{"0"}) {
		t.Errorf("left: %v, %v", names, err)
	}
}

// A file that cannot take its place leaves the old one and no temporary file, and the others go on.
func TestARenameThatFails(t *testing.T) {
	fs := hosttest.NewFS(hosttest.NewPower())
	fs.AddFile("/etc/0", "old", 0o600)
	b, all := batchOf(t, fs, 2)
	defer b.Close()
	fs.Inject = func(call, name string) error {
		if call == "rename" && name == "0" {
			return syscall.EBUSY
		}
		return nil
	}
	if err := all[0].Commit(); !errors.Is(err, syscall.EBUSY) || !strings.Contains(err.Error(), "/etc/0") {
		t.Errorf("error %v", err)
	}
	if err := all[1].Commit(); err != nil {
		t.Error(err)
	}
	names, _, _ := files.Tree{FS: fs}.Names("/etc", 100)
	if !slices.Equal(names, []string{"0", "new"}) {
		t.Errorf("left: %v", names)
	}
}

// Removals that share an open directory follow the same rules as single ones, and are durable after the sync.
func TestRemovalsInAFixedTree(t *testing.T) {
	fs := hosttest.NewFS(hosttest.NewPower())
	fs.AddFile("/etc/0", "old", 0o600)
	b, all := batchOf(t, fs, 40)
	for _, s := range all {
		if err := s.Commit(); err != nil {
			t.Fatal(err)
		}
	}
	if err := b.Sync(); err != nil {
		t.Fatal(err)
	}
	b.Close()

	b = files.NewWriteTree(fs, 0).Batch(40)
	tree := b.FixedTree()
	for _, p := range []string{"/etc/0", "/etc/new/1", "/etc/2", "/etc/new/3", "/etc/none", "/etc/no/such"} {
		if err := tree.Remove(p); err != nil {
			t.Errorf("remove %s: %v", p, err)
		}
	}
	for _, p := range []string{"/etc/new", "/etc/..", "4"} {
		if err := tree.Remove(p); err == nil {
			t.Errorf("%s was removed as a file", p)
		}
	}
	if err := b.Sync(); err != nil {
		t.Fatal(err)
	}
	b.Close()
	fs.Crash(nil)
	for p, want := range map[string]bool{"/etc/0": false, "/etc/new/1": false, "/etc/2": false, "/etc/new/3": false, "/etc/4": true, "/etc/new/5": true} {
		if _, exists := fs.Content(p); exists != want {
			t.Errorf("%s exists: %t, want %t", p, exists, want)
		}
	}
}
