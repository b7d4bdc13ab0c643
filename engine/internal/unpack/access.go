package unpack

import (
	"errors"
	"io/fs"
	"path"
	"slices"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/archive"
)

// movable reports whether a user other than its owner could have renamed something to this name.
func (d *directory) movable(name string, info fsys.Info) bool {
	if _, err := d.enter(path.Dir(name)); err != nil {
		return true
	}
	return slices.ContainsFunc(d.open, func(dir fsys.ReadDir) bool {
		above, err := dir.Stat()
		return err != nil || above.Mode&0o022 != 0 && above.Mode&0o1000 == 0 || !d.isRoot(above.UID) && above.UID != info.UID
	})
}

// checkDirectory refuses to open up a private directory that a user could have renamed to the name of an entry.
func (in *installation) checkDirectory(e archive.Entry, info fsys.Info) error {
	more := info.UID != in.owner.UID || info.GID != in.owner.GID || e.Mode&^info.Mode != 0
	if !more || info.Mode&0o005 == 0o005 || !in.movable(e.Name, info) {
		return nil
	}
	dir, err := in.enter(e.Name)
	if err != nil {
		return err
	}
	if now, err := dir.Stat(); err == nil && now.Same(info) {
		if empty, err := dir.Empty(); err != nil || empty {
			return err
		}
	}
	return fault.New(fault.UnsafePath, "this directory is private, and another user could have moved it here; check it, then give it the owner %s and the mode %04o",
		in.next.owner, e.Mode)
}

// makeDirectories creates the missing directories.
func (in *installation) makeDirectories() error {
	for _, e := range in.dirs {
		err := in.change(e.Name, func(parent fsys.Dir, base string) error {
			info, err := parent.Lstat(base)
			if err == nil && info.Kind == fsys.KindDirectory {
				return nil
			}
			if err == nil {
				err = parent.Unlink(base)
			}
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
			if err := parent.Mkdir(base, 0o700); err != nil {
				return err
			}
			e.Mode |= 0o700 // until it is filled
			return in.setDirectory(parent, e)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// setAccess gives all directories their owners and modes. It works from the leaves up, so a new owner gets each one only when it is done.
func (in *installation) setAccess() error {
	for _, e := range slices.Backward(in.dirs) {
		if in.Claims[e.Name].Access != "" {
			continue
		}
		if err := in.change(e.Name, func(parent fsys.Dir, _ string) error { return in.setDirectory(parent, e) }); err != nil {
			return err
		}
	}
	if in.top.UID == in.owner.UID && in.top.GID == in.owner.GID && in.top.Mode == in.owner.Mode {
		return nil
	}
	return in.tree.Chown(in.Path, in.owner, fsys.KindDirectory)
}

func (in *installation) setDirectory(parent fsys.Dir, e archive.Entry) error {
	node, err := parent.Pin(path.Base(e.Name))
	if err != nil {
		return err
	}
	defer node.Close()
	info, err := node.Stat()
	switch {
	case err != nil:
		return err
	case info.Kind != fsys.KindDirectory:
		return fault.New(fault.UnsafePath, "another user replaced this directory: apply again")
	case info.UID == in.owner.UID && info.GID == in.owner.GID && info.Mode == e.Mode:
		return nil
	}
	if err := errors.Join(in.checkDirectory(e, info), in.tree.Fence.CheckDir(e.Name, info)); err != nil {
		return err
	}
	if err := node.Chown(in.owner.UID, in.owner.GID); err != nil {
		return err
	}
	return errors.Join(node.RemoveACLs(), node.Chmod(e.Mode))
}
