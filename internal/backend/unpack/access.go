package unpack

import (
	"errors"
	"io/fs"
	"path"
	"slices"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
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
	if !more || info.Mode&0o005 == 0o005 || !in.movable(e.Name, info) || in.isEmpty(e.Name, info) {
		return nil
	}
	return fault.New(fault.UnsafePath, "this directory is private, and another user could have moved it here; check it, then give it the owner %s and the mode %04o",
		in.next.owner, e.Mode)
}

// isEmpty reports whether a name still leads to the directory of info, and that is empty.
func (in *installation) isEmpty(name string, info fsys.Info) bool {
	dir, err := in.enter(name)
	if err != nil {
		return false
	}
	if now, err := dir.Stat(); err != nil || !now.Same(info) {
		return false
	}
	empty, err := dir.Empty()
	return err == nil && empty
}

func (in *installation) archiveAccess(e archive.Entry) files.Owner {
	return files.Owner{Mode: e.Mode, UID: in.owner.UID, GID: in.owner.GID}
}

// initialAccess returns the mode and owners for an entry that does not exist yet. In a user's archive, a declared entry gets its own at once,
// because its resource would refuse to take over what that user has owned.
func (in *installation) initialAccess(e archive.Entry) files.Owner {
	if c := in.Claims[e.Name]; c.Declared != nil && c.Access == e.Kind && !in.isRoot(in.owner.UID) {
		return c.Declared(in.archiveAccess(e))
	}
	return in.archiveAccess(e)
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
			o := in.initialAccess(e)
			o.Mode |= 0o700 // until it is filled
			return in.setDirectory(parent, e, o)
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
		if err := in.change(e.Name, func(parent fsys.Dir, _ string) error { return in.setDirectory(parent, e, in.archiveAccess(e)) }); err != nil {
			return err
		}
	}
	if in.top.UID == in.owner.UID && in.top.GID == in.owner.GID && in.top.Mode == in.owner.Mode {
		return nil
	}
	return in.tree.Chown(in.Path, in.owner, fsys.KindDirectory)
}

func (in *installation) setDirectory(parent fsys.Dir, e archive.Entry, o files.Owner) error {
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
	case info.UID == o.UID && info.GID == o.GID && info.Mode == o.Mode:
		return nil
	}
	if o != in.archiveAccess(e) && !in.isRoot(in.owner.UID) && !in.isEmpty(e.Name, info) {
		return fault.New(fault.UnsafePath, "another user replaced this directory: apply again")
	}
	if err := errors.Join(in.checkDirectory(e, info), in.tree.Fence.CheckDir(e.Name, info)); err != nil {
		return err
	}
	if err := node.Chown(o.UID, o.GID); err != nil {
		return err
	}
	return errors.Join(node.RemoveACLs(), node.Chmod(o.Mode))
}
