//go:build linux

package files_test

import (
	"os"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// asUser runs f with the rights that a user has on files. Only the thread of f changes.
func asUser(t *testing.T, uid int, f func()) {
	t.Helper()
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	set := func(id int) {
		// Neither call reports a failure, so the second one asks what the first one did.
		unix.Setfsgid(id)
		unix.Setfsuid(id)
		if now, _ := unix.SetfsuidRetUid(id); now != id {
			t.Errorf("the thread has the user %d, not %d", now, id)
		}
	}
	set(uid)
	defer set(0)
	f()
}

// watched is a file system on which a user tries something after each call. It does not wait for the disk.
type watched struct {
	fsys.FS
	try func()
}

func (w watched) Root() (fsys.ReadDir, error) { return w.WritableRoot() }

func (w watched) WritableRoot() (fsys.Dir, error) {
	d, err := w.FS.WritableRoot()
	return watchedDir{d, w.try}, err
}

type watchedDir struct {
	fsys.Dir
	try func()
}

func (d watchedDir) OpenWritable(name string) (fsys.Dir, error) {
	sub, err := d.Dir.OpenWritable(name)
	d.try()
	return watchedDir{sub, d.try}, err
}

func (d watchedDir) OpenDir(name string) (fsys.ReadDir, error) { return d.OpenWritable(name) }

func (d watchedDir) Open(name string) (fsys.OpenFile, error) {
	defer d.try()
	return d.Dir.Open(name)
}

func (d watchedDir) Lstat(name string) (fsys.Info, error) {
	defer d.try()
	return d.Dir.Lstat(name)
}

func (d watchedDir) Create(name string, mode uint32) (fsys.File, error) {
	f, err := d.Dir.Create(name, mode)
	d.try()
	return watchedFile{f, d.try}, err
}

func (d watchedDir) Mkdir(name string, mode uint32) error {
	defer d.try()
	return d.Dir.Mkdir(name, mode)
}

func (d watchedDir) Rmdir(name string) error {
	defer d.try()
	return d.Dir.Rmdir(name)
}

func (d watchedDir) Pin(name string) (fsys.Node, error) {
	n, err := d.Dir.Pin(name)
	d.try()
	return watchedNode{n, d.try}, err
}

func (d watchedDir) Sync() error { return nil }

type watchedFile struct {
	fsys.File
	try func()
}

func (f watchedFile) Write(p []byte) (int, error) { defer f.try(); return f.File.Write(p) }
func (f watchedFile) Chmod(mode uint32) error     { defer f.try(); return f.File.Chmod(mode) }
func (f watchedFile) Chown(uid, gid uint32) error { defer f.try(); return f.File.Chown(uid, gid) }
func (f watchedFile) Sync() error                 { return nil }
func (f watchedFile) SetAttributes(attrs map[string][]byte) error {
	defer f.try()
	return f.File.SetAttributes(attrs)
}

type watchedNode struct {
	fsys.Node
	try func()
}

func (n watchedNode) Chmod(mode uint32) error     { defer n.try(); return n.Node.Chmod(mode) }
func (n watchedNode) Chown(uid, gid uint32) error { defer n.try(); return n.Node.Chown(uid, gid) }
func (n watchedNode) Sync() error                 { return nil }
func (n watchedNode) RemoveACLs() error           { defer n.try(); return n.Node.RemoveACLs() }

// Alice tries to open everything in a folder after each call. She must never get more than in the end, neither by the old
// file's ACL, nor by the folder's default ACL, nor as the owner.
func TestNobodyHasMoreThanInTheEnd(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root: acts as another user")
	}
	for name, c := range map[string]struct {
		o           files.Owner
		defaultACL  bool
		read, write bool // what alice has in the end
	}{
		"private":               {o: files.Owner{Mode: 0o600}},
		"private, default ACL":  {o: files.Owner{Mode: 0o600}, defaultACL: true},
		"of a group":            {o: files.Owner{Mode: 0o660, GID: bob}, defaultACL: true},
		"read-only for herself": {o: files.Owner{Mode: 0o400, UID: alice}, defaultACL: true, read: true},
		"closed for herself":    {o: files.Owner{Mode: 0o066, UID: alice}, defaultACL: true},
	} {
		for _, w := range worlds(t, true)[1:] {
			w.places()
			if c.defaultACL {
				w.attributes("/etc", map[string][]byte{fsys.DefaultACLName: acl(7)})
			} else {
				w.owned("/etc/f", fsys.KindFile, 0, 0o600)
				w.attributes("/etc/f", map[string][]byte{fsys.ACLName: acl(6)})
				w.attributes("/etc/f", map[string][]byte{"user.note": nil})
			}
			etc, err := os.Open(w.root + "/etc")
			if err != nil {
				t.Fatal(err)
			}
			tries := 0
			try := func() {
				tries++
				for _, entry := range w.names("/etc") {
					if entry == "f" {
						continue // the old file
					}
					asUser(t, alice, func() {
						for flag, may := range map[int]bool{unix.O_RDONLY: c.read, unix.O_WRONLY: c.write} {
							if fd, err := unix.Openat(int(etc.Fd()), entry, flag|unix.O_CLOEXEC, 0); err == nil {
								unix.Close(fd)
								if !may {
									t.Errorf("%s: %s: after call %d alice could open %s with flag %d", w.name, name, tries, entry, flag)
								}
							}
						}
					})
				}
			}
			tree := files.NewWriteTree(watched{w.FS, try}, 0)
			if err := tree.Replace("/etc/f", []byte("secret"), c.o); err != nil {
				t.Fatal(err)
			}
			if err := tree.MakeDirectory("/etc/d", c.o); err != nil {
				t.Fatal(err)
			}
			if tries < 8 {
				t.Errorf("%s: %s: only %d tries", w.name, name, tries)
			}
			etc.Close()
		}
	}
}
