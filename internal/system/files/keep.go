package files

import (
	"errors"
	"io"
	"math"
	"syscall"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// Whoever has a file open keeps the access that it gave when it was opened, whatever becomes of its owner and mode. So
// gyrum changes the owner or mode of a file only if no other user can have opened it for writing, linked it or moved it
// to its place. Any other file must be replaced by a new one.
//
// An open directory gives no access by itself, because the kernel checks each use. But a user could have moved a
// private directory of somebody else to the path, or could have filled a directory that others will trust.

// Unchanged in place of a user or group means that a path keeps the one that it has.
const Unchanged = math.MaxUint32

// resolve replaces Unchanged by the owner and group that the path has.
func (o Owner) resolve(info fsys.Info) Owner {
	if o.UID == Unchanged {
		o.UID = info.UID
	}
	if o.GID == Unchanged {
		o.GID = info.GID
	}
	return o
}

// rootMade reports whether only root, or the user that the program runs as, can have created a file or directory and
// given it its place.
func (t Tree) rootMade(at *location, info fsys.Info) bool {
	return !at.shared && t.trusted(at.owner) && t.trusted(info.UID)
}

// keepsFile reports whether a file can get this owner and another mode without being replaced.
func (t Tree) keepsFile(at *location, info fsys.Info, uid uint32) bool {
	switch {
	case at.shared || info.Mode&0o022 != 0:
		return false
	case t.rootMade(at, info):
		return true
	}
	return info.UID == uid && info.Nlink == 1 && (t.trusted(at.owner) || at.owner == uid)
}

// copyUnverified copies the content of a file for a replacement with this owner and mode. Another user may have written that content, so
// it must not become a set-id program. And it must not be that of somebody else's file, which a user has moved or linked to the path.
func (t Tree) copyUnverified(p string, o Owner, w io.Writer, limit int64) error {
	const advice = "inspect it, then replace it by a copy yourself"
	if o.Mode&0o6000 != 0 {
		return fault.New(fault.UnsafePath, "a non-root user could have changed it, and it would get a set-id bit: %s", advice)
	}
	at, err := t.parentOf(p, false)
	if err != nil {
		return err
	}
	defer at.close()
	f, err := at.dir.Open(at.base)
	if err != nil {
		return err
	}
	defer f.Close()
	if at.shared || !t.trusted(at.owner) && (at.owner != o.UID || f.Opened().UID != o.UID) {
		return fault.New(fault.UnsafePath, "a non-root user could have put it there: %s", advice)
	}
	_, _, err = copyLimited(w, f, limit)
	return err
}

// keepsDirectory reports whether a directory can get this owner and mode without being replaced.
func (t Tree) keepsDirectory(at *location, info fsys.Info, o Owner) bool {
	if at.movable || !t.trusted(at.owner) && at.owner != info.UID {
		// Not even its owner decided that it lies here. If not everybody may see what is in it, nobody can be given more.
		more := o.UID != info.UID || o.GID != info.GID || o.Mode&^info.Mode != 0
		if open := info.Mode&0o005 == 0o005 && t.trusted(at.owner); more && !open {
			return false
		}
	}
	return o.UID == info.UID || t.trusted(info.UID) || t.trusted(at.owner) && !at.shared
}

// Foreign reports whether Chmod and Chown refuse a file because of another user. Replace can replace it. uid is the
// owner that the file is to get. Foreign returns false if there is no regular file.
func (t Tree) Foreign(p string, uid uint32) (bool, error) {
	at, err := t.parentOf(p, false)
	if err != nil {
		return false, err
	}
	defer at.close()
	info, err := at.dir.Lstat(at.base)
	if err != nil {
		return false, explain(p, err)
	}
	return info.Kind == fsys.KindFile && !t.keepsFile(at, info, uid), nil
}

// Refused returns the error with which Chown will refuse a directory because of another user, or nil.
func (t Tree) Refused(p string, o Owner) error {
	at, err := t.parentOf(p, false)
	if err != nil {
		return nil
	}
	defer at.close()
	info, err := at.dir.Lstat(at.base)
	if err != nil || info.Kind != fsys.KindDirectory || t.keepsDirectory(at, info, o) {
		return nil
	}
	dir, err := at.dir.OpenDir(at.base)
	if err != nil {
		return nil
	}
	defer dir.Close()
	if is := empty(dir); is == nil || *is {
		return nil
	}
	return refusal(p)
}

func refusal(p string) error {
	return fault.New(fault.UnsafePath,
		"%s is not empty, and a non-root user could have filled it or moved it there: inspect its contents, then move it away, or set its "+
			"owner and mode yourself", printable(p))
}

// remakeDirectory replaces an empty directory by a new one. It refuses if there is something in it.
func (t WriteTree) remakeDirectory(r *writableParent, p string, o Owner) error {
	err := r.dir.Rmdir(r.base)
	if errors.Is(err, syscall.ENOTEMPTY) || errors.Is(err, syscall.EEXIST) {
		return refusal(p)
	}
	if err != nil {
		return explain(p, err)
	}
	return t.makeDirectory(r, p, o)
}
