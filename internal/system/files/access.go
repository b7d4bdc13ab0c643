package files

import (
	"bytes"

	"gyrum.ai/internal/system/fsys"
)

// Whether a value may be shown depends on who may read it on the host. A content or a link's target is private if some
// user of the host cannot get at it: the file is not readable for everybody, or a directory on the way does not let
// everybody pass.

// everyoneMay reports whether every user has a permission. acl returns the ACL of the inode. An ACL that cannot be read
// may take the permission from somebody.
func everyoneMay(info fsys.Info, permission uint32, acl func() ([]byte, error)) bool {
	if !fsys.EveryoneMay(info, nil, permission) {
		return false
	}
	entries, err := acl()
	return err == nil && fsys.EveryoneMay(info, entries, permission)
}

// isPrivate reports whether some user of the host may not read what a name stands for: the content of a file, the names
// in a directory, or the target of a symlink.
func (at *location) isPrivate(info fsys.Info) bool {
	if at.closed || info.Kind == fsys.KindSymlink { // the mode of a symlink has no meaning
		return at.closed
	}
	return !everyoneMay(info, fsys.MayRead, func() ([]byte, error) { return at.dir.ACL(at.base) })
}

// ACL returns the access ACL of a file or directory, or nil if it has none.
func (t Tree) ACL(p string) ([]byte, error) {
	at, err := t.parentOf(p, false)
	if err != nil {
		return nil, err
	}
	defer at.close()
	return at.dir.ACL(at.base)
}

// ReadWithAccess is Read. It also reports whether the content is private. Both answers are about the same open file.
func (t Tree) ReadWithAccess(p string, limit int64) (content []byte, private bool, err error) {
	var b bytes.Buffer
	if _, private, err = t.copyTo(p, &b, limit, false); err != nil {
		return nil, private, err
	}
	return b.Bytes(), private, nil
}
