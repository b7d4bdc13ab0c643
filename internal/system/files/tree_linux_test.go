package files_test

import (
	"os"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// A folder of the same file system can be mounted inside of a tree. What is in it must not be removed with the tree.
func TestATreeWithAMountIsNotRemoved(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can mount")
	}
	w := kernelWorld(t, "kernel", t.TempDir())
	w.dir("/data", 0o755)
	w.file("/data/precious", "x", 0o644)
	w.dir("/old", 0o755)
	w.dir("/old/data", 0o755)
	w.file("/old/a", "x", 0o644)
	if err := unix.Mount(w.root+"/data", w.root+"/old/data", "", unix.MS_BIND, ""); err != nil {
		t.Skip("this machine does not let the test mount anything:", err)
	}
	t.Cleanup(func() { _ = unix.Unmount(w.root+"/old/data", unix.MNT_DETACH) })
	if err := w.RemoveTree("/old"); err == nil || !strings.Contains(err.Error(), "something is mounted on /old/data") {
		t.Error(err)
	}
	if _, ok := w.content("/data/precious"); !ok {
		t.Error("what was mounted in the tree is gone")
	}
	if _, ok := w.content("/old/a"); !ok {
		t.Error("a part of the tree is gone")
	}
}
