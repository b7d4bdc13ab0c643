package files_test

import (
	"errors"
	"os"
	"sync"
	"syscall"
	"testing"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

func TestChownTreeWhileEntriesAreSwapped(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	root := t.TempDir()
	outside, in := root+"/outside/file", root+"/tree/"
	if err := errors.Join(os.MkdirAll(in+"dir", 0o755), os.Mkdir(root+"/outside", 0o755), os.Chown(in, 600, 600),
		os.WriteFile(outside, nil, 0o600), os.WriteFile(in+"0", nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	stop := make(chan struct{})
	var swapping sync.WaitGroup
	swapping.Go(func() {
		for {
			select {
			case <-stop:
				return
			default:
			}
			if err := errors.Join(os.Link(outside, in+"a"), os.Rename(in+"a", in+"dir/b"), os.Remove(in+"dir/b"), os.Rename(in+"dir", in+"moved"),
				os.Symlink("../outside", in+"dir"), os.Remove(in+"dir"), os.Rename(in+"moved", in+"dir")); err != nil {
				t.Error(err)
				return
			}
		}
	})
	tree, want := files.NewWriteTree(fsys.System(root), 0), files.Ownership{UID: 600, GID: 600}
	for range 20 {
		_ = tree.ChownTree(t.Context(), "/tree", want) // a swap may make it fail
	}
	close(stop)
	swapping.Wait()
	if err := errors.Join(os.Link(outside, in+"a"), tree.ChownTree(t.Context(), "/tree", want)); err != nil {
		t.Fatal(err)
	}
	for p, uid := range map[string]uint32{outside: 0, root + "/outside": 0, in + "0": 600, in + "dir": 600} {
		var st syscall.Stat_t
		if err := syscall.Lstat(p, &st); err != nil || st.Uid != uid {
			t.Errorf("%s belongs to %d, want %d (%v)", p, st.Uid, uid, err)
		}
	}
}
