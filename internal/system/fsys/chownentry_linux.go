package fsys

import (
	"io/fs"
	"os"
	"path"
)

// ChownEntry changes the owner of the inode behind a name, without following a symlink, if allow accepts it. The inode had that name when
// it was described, so the name is one of its Nlink links. Otherwise the error is fs.ErrNotExist. The method is optional for a Dir.
func (d *dir) ChownEntry(name string, uid, gid uint32, allow func(Info) bool) error {
	return d.changeEntry(name, allow, func(n node) error { return n.Chown(uid, gid) })
}

// ChmodEntry is like ChownEntry for the mode. allow must refuse a symlink.
func (d *dir) ChmodEntry(name string, mode uint32, allow func(Info) bool) error {
	return d.changeEntry(name, allow, func(n node) error { return n.Chmod(mode) })
}

func (d *dir) changeEntry(name string, allow func(Info) bool, change func(node) error) error {
	n, info, err := d.pin(name)
	if err != nil {
		return err
	}
	defer n.Close()
	if !allow(info) {
		return nil
	}
	// A link that was removed right after it was opened would make an outside file look like one with a single name. Reading the directory
	// waits for a removal in progress, and /proc then shows it, even if the link has been made again.
	if _, err := d.Empty(); err != nil {
		return err
	}
	var places [2]string
	for i, n := range []node{node(d.fd), n} {
		if err := n.viaProc("readlink", func() (err error) { places[i], err = os.Readlink(n.proc()); return err }); err != nil {
			return err
		}
	}
	now, err := d.Lstat(name)
	if err != nil {
		return err
	}
	if places[1] != path.Join(places[0], name) || !now.Same(info) || !allow(now) {
		return fs.ErrNotExist
	}
	return change(n)
}
