package files

import (
	"bytes"
	"errors"
	"io"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// ReadToEdit returns the content of a regular file, and the owner and mode for a new file with an edited content. All of
// it comes from one open file, so that nobody can pass off another file's content with these permissions.
func (t Tree) ReadToEdit(p string, limit int64) ([]byte, Owner, error) {
	content := bytes.NewBuffer([]byte{})
	o, err := t.CopyToEdit(p, content, limit)
	if err != nil {
		return nil, o, err
	}
	return content.Bytes(), o, nil
}

// CopyToEdit is like ReadToEdit, but streams the content.
func (t Tree) CopyToEdit(p string, w io.Writer, limit int64) (Owner, error) {
	return t.copyWithOwner(p, w, limit, false)
}

// CopyToRestore is like CopyToEdit, for a content that will come back unchanged. It also accepts a file in the directory of another
// user, who gains nothing from getting back a file that was there. A set-id file in such a place is still refused.
func (t Tree) CopyToRestore(p string, w io.Writer, limit int64) (Owner, error) {
	return t.copyWithOwner(p, w, limit, true)
}

func (t Tree) copyWithOwner(p string, w io.Writer, limit int64, unchanged bool) (Owner, error) {
	at, err := t.parentOf(p, false)
	if err != nil {
		return Owner{}, err
	}
	defer at.close()
	f, err := at.dir.Open(at.base)
	if err != nil {
		return Owner{}, explain(p, err)
	}
	defer f.Close()
	o, err := t.ownerToKeep(at, p, f, unchanged)
	if err != nil {
		return Owner{}, explainOnce(p, err)
	}
	if _, _, err = copyLimited(w, f, limit); errors.Is(err, ErrTooLarge) {
		err = fault.New(fault.Invalid, "larger than %d bytes", limit)
	}
	return o, explain(p, err)
}

// ownerToKeep returns the owner and mode of an open file. If Replace will drop the file's ACL, the mode gives nobody more
// access than before. unchanged reports that the new file will have the same content.
func (t Tree) ownerToKeep(at *location, p string, f fsys.OpenFile, unchanged bool) (Owner, error) {
	info, err := f.Stat()
	if err != nil {
		return Owner{}, err
	}
	mayBeMovedIn := !t.trusted(at.owner) && info.UID != at.owner
	isSetID := info.Mode&0o6000 != 0
	if mayBeMovedIn && (!unchanged || isSetID) {
		return Owner{}, fault.New(fault.UnsafePath,
			"%s belongs to user %d but is in a directory of user %d, who could have moved it there: give both to one owner",
			printable(p), info.UID, at.owner)
	}
	o := Owner{Mode: info.Mode, UID: info.UID, GID: info.GID}
	if !t.rootMade(at, info) {
		acl, err := f.ACL()
		if err != nil {
			return Owner{}, err
		}
		o.Mode = fsys.ModeWithoutACL(o.Mode, acl)
	}
	return o, nil
}
