//go:build linux

package files_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/seed"
)

// exchanged is a folder in which a managed name and something private of root change places during the calls of gyrum, at
// random moments.
type exchanged struct {
	files.WriteTree
	managed, private string
}

// exchange makes the folder below root, for a user or a group.
func exchange(t *testing.T, root string, uid int, mode uint32) exchanged {
	t.Helper()
	folder, err := os.MkdirTemp(root, "folder-")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Lchown(folder, uid, team); err != nil {
		t.Fatal(err)
	}
	if err := unix.Chmod(folder, mode); err != nil {
		t.Fatal(err)
	}
	e := exchanged{managed: filepath.Join(folder, "managed"), private: filepath.Join(folder, "private")}
	moments := seed.Rand(t)
	e.WriteTree = files.NewWriteTree(watched{fsys.System("/"), func() {
		if moments.IntN(3) == 0 {
			_ = unix.Renameat2(unix.AT_FDCWD, e.managed, unix.AT_FDCWD, e.private, unix.RENAME_EXCHANGE)
		}
	}}, 0)
	return e
}

// roots returns temporary folders on a disk and on tmpfs.
func roots(t *testing.T) []string {
	if os.Geteuid() != 0 {
		t.Skip("needs root: makes files of another user")
	}
	var all []string
	for _, w := range worlds(t, true)[1:] {
		all = append(all, w.root)
	}
	return all
}

const rounds = 200

// A user exchanges his folder with a private one of root, which must not change hands or become readable.
func TestAPrivateFolderSwappedIn(t *testing.T) {
	for _, root := range roots(t) {
		for _, place := range []struct {
			uid  int
			mode uint32
		}{{alice, 0o755}, {0, 0o2775}} {
			e := exchange(t, root, place.uid, place.mode)
			if err := os.Mkdir(e.private, 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(e.private+"/inside", nil, 0o644); err != nil {
				t.Fatal(err)
			}
			dir, err := os.Open(e.private)
			if err != nil {
				t.Fatal(err)
			}
			for round := range rounds {
				if os.Mkdir(e.managed, 0o755) == nil {
					_ = os.Lchown(e.managed, alice, alice)
				}
				theirs := files.Owner{Mode: 0o755, UID: alice, GID: alice}
				_ = e.Chown(e.managed, theirs, fsys.KindDirectory)
				_ = e.Chmod(e.managed, 0o755, fsys.KindDirectory)
				_ = e.RemoveDirectory(e.managed)
				_ = e.MakeDirectory(e.managed, theirs)
				var now unix.Stat_t
				if err := unix.Fstat(int(dir.Fd()), &now); err != nil || now.Mode&0o077 != 0 || now.Uid != 0 {
					t.Fatalf("round %d: the private folder has mode %04o and user %d, %v", round, now.Mode&0o7777, now.Uid, err)
				}
			}
			dir.Close()
		}
	}
}

// A user exchanges his file with a private one of root. Its content must not get the permissions of the user's file.
func TestAPrivateFileSwappedIn(t *testing.T) {
	for _, root := range roots(t) {
		for _, place := range []struct {
			uid  int
			mode uint32
		}{{alice, 0o755}, {0, 0o2775}} {
			e := exchange(t, root, place.uid, place.mode)
			intact := victim(t, e.private)
			if err := os.WriteFile(e.managed, nil, 0o644); err != nil {
				t.Fatal(err)
			}
			if err := os.Lchown(e.managed, alice, alice); err != nil {
				t.Fatal(err)
			}
			for round := range rounds {
				_ = e.Chown(e.managed, files.Owner{Mode: 0o644, UID: alice, GID: alice}, fsys.KindFile)
				_ = e.Chmod(e.managed, 0o644, fsys.KindFile)
				text, o, err := e.ReadToEdit(e.managed, 100)
				if err == nil && string(text) == victimText && (place.uid == alice || o.UID != 0 || o.Mode != 0o640) {
					t.Fatalf("round %d: the private text would get %+v", round, o)
				}
			}
			if text, _ := os.ReadFile(e.private); string(text) != victimText {
				_ = os.Rename(e.managed, e.private)
			}
			intact()
		}
	}
}

// A user exchanges his folder with a private one of root, which must not be removed with everything in it. He could not have emptied
// it himself.
func TestAPrivateTreeSwappedIn(t *testing.T) {
	for _, root := range roots(t) {
		for _, place := range []struct {
			uid  int
			mode uint32
		}{{alice, 0o755}, {0, 0o2775}} {
			e := exchange(t, root, place.uid, place.mode)
			if err := errors.Join(os.MkdirAll(e.private+"/deep", 0o700), os.WriteFile(e.private+"/deep/inside", nil, 0o644)); err != nil {
				t.Fatal(err)
			}
			dir, err := os.Open(e.private + "/deep")
			if err != nil {
				t.Fatal(err)
			}
			removed := 0
			for round := range rounds {
				if os.MkdirAll(e.managed+"/theirs/x", 0o755) == nil {
					_ = errors.Join(os.Lchown(e.managed, alice, alice), os.Lchown(e.managed+"/theirs", alice, alice), unix.Chmod(e.managed, 0o777),
						unix.Chmod(e.managed+"/theirs", 0o777))
				}
				if e.RemoveTree(e.managed) == nil {
					removed++
				}
				if err := unix.Faccessat(int(dir.Fd()), "inside", unix.F_OK, 0); err != nil {
					t.Fatalf("round %d, folder of user %d with mode %04o: root's file is gone: %v", round, place.uid, place.mode, err)
				}
			}
			dir.Close()
			if removed == 0 {
				t.Errorf("folder of user %d with mode %04o: nothing was removed", place.uid, place.mode)
			}
		}
	}
}
