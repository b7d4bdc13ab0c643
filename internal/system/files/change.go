package files

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"syscall"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// Owner is the mode and owner that a file gets. The mode has all twelve permission bits.
type Owner struct {
	Mode     uint32
	UID, GID uint32
}

// WriteTree is a Tree that can be changed.
type WriteTree struct {
	Tree
	FS fsys.FS
	// Run is in the names of this run's temporary files, so that only those of earlier runs are removed.
	Run string
	// Label chooses SELinux labels. If it is nil, a replaced file keeps its label and a new one inherits it.
	Label Labeler
	// swept has the directories from which old temporary files were already removed, by device and inode.
	swept *sync.Map
	// parents has the folders that Batch.Stage has opened. It is nil for all other changes.
	parents parents
}

// NewWriteTree returns a tree for one run.
func NewWriteTree(fs fsys.FS, self uint32) WriteTree {
	return WriteTree{Tree: Tree{FS: fs, Self: self}, FS: fs, Run: random(), swept: &sync.Map{}}
}

// writableParent is the open directory in which a change happens.
type writableParent struct {
	*location
	dir fsys.Dir
}

// openParent opens the parent directory of a path for writing.
func (t WriteTree) openParent(p string) (*writableParent, error) {
	p, err := cleanPath(p)
	if err != nil {
		return nil, err
	}
	if p == "/" {
		return nil, fault.New(fault.Invalid, "/ itself is not changed")
	}
	at := t.parents.get(p)
	if at == nil {
		w := walker{Tree: t.Tree, write: t.FS}
		if at, err = w.parents(p); err != nil {
			return nil, fault.Of(err)
		}
		t.parents.add(p, at)
	}
	if err := cmp.Or(t.Fence.checkLocation(p, at), at.parentError(p)); err != nil {
		at.close()
		return nil, err
	}
	return &writableParent{at, at.dir.(fsys.Dir)}, nil
}

// explain adds to an error the path, and what the user can do about it.
func explain(p string, err error) error {
	if err == nil {
		return nil
	}
	f := fault.Of(err)
	hint := ""
	switch {
	case errors.Is(err, syscall.EBUSY):
		hint = " (something is mounted on it: unmount it, or mount its directory instead)"
	case errors.Is(err, syscall.ETXTBSY):
		hint = " (it is being executed)"
	case errors.Is(err, syscall.EROFS):
		hint = " (the file system is mounted read-only)"
	case errors.Is(err, syscall.EPERM):
		hint = " (perhaps an immutable or append-only attribute, see lsattr; gyrum does not remove it)"
	case errors.Is(err, syscall.ENOSPC):
		hint = " (the file system is full)"
	case errors.Is(err, syscall.EDQUOT):
		hint = " (the quota is used up)"
	}
	return &fault.Error{Code: f.Code, Text: printable(p) + ": " + f.Text + hint, Cause: err}
}

// pin opens the inode at a path and checks its kind.
func (r *writableParent) pin(p, kind string) (fsys.Node, fsys.Info, error) {
	node, err := r.dir.Pin(r.base)
	if err != nil {
		return nil, fsys.Info{}, explain(p, err)
	}
	info, err := node.Stat()
	switch {
	case err != nil:
		err = explain(p, err)
	case info.Kind != kind:
		err = fault.New(fault.Invalid, "%s is a %s, not a %s", printable(p), info.Kind, kind)
	}
	if err != nil {
		node.Close()
		return nil, fsys.Info{}, err
	}
	return node, info, nil
}

// Chmod sets the mode of a file or directory. It fails if the path has another kind, and where Chown does.
func (t WriteTree) Chmod(p string, mode uint32, kind string) error {
	return t.Chown(p, Owner{Mode: mode, UID: Unchanged, GID: Unchanged}, kind)
}

// Chown sets owner and mode of a file or directory. It fails if the path has another kind. It refuses a file that
// another user could still have open, and a directory that another user could have filled or moved there. An empty
// directory of that sort is replaced by a new one.
func (t WriteTree) Chown(p string, o Owner, kind string) error {
	r, err := t.openParent(p)
	if err != nil {
		return err
	}
	defer r.close()
	node, info, err := r.pin(p, kind)
	if err != nil {
		return err
	}
	defer node.Close()
	if err := t.Fence.CheckDir(p, info); err != nil { // it may be mounted here
		return err
	}
	o = o.resolve(info)
	switch {
	case kind == fsys.KindDirectory && !t.keepsDirectory(r.location, info, o):
		return t.remakeDirectory(r, p, o)
	case kind == fsys.KindFile && !t.keepsFile(r.location, info, o.UID):
		return fault.New(fault.UnsafePath,
			"a non-root user could have %s open, or could have put it there, and would keep access to it: replace it by a copy", printable(p))
	}
	if err := t.relabel(r.location, node, kind, false); err != nil {
		return explain(p, err)
	}
	return explain(p, t.setAccess(node, info, o))
}

// setAccess sets owner and mode of an inode, and makes them durable. At no moment does the new owner have more access
// than both the old and the new mode allow. The mode is set last, since a change of owner clears the set-id bits.
func (t WriteTree) setAccess(node fsys.Node, info fsys.Info, o Owner) error {
	if o.UID != info.UID || o.GID != info.GID {
		if narrow := info.Mode & o.Mode; narrow != info.Mode {
			if err := node.Chmod(narrow); err != nil {
				return err
			}
		}
		if err := node.Chown(o.UID, o.GID); err != nil {
			return err
		}
	}
	if o.UID != info.UID && !t.trusted(info.UID) {
		// The old owner could have given himself access by an ACL. From now on he cannot set one.
		if err := node.RemoveACLs(); err != nil {
			return err
		}
	}
	if err := node.Chmod(o.Mode); err != nil {
		return err
	}
	return node.Sync()
}

// Remove removes a regular file or a symlink, never the target of a link. If there is nothing at the path, Remove
// succeeds.
func (t WriteTree) Remove(p string) error {
	return t.remove(p, ": only a file or a symlink is removed", fsys.KindFile, fsys.KindSymlink)
}

// RemoveLink removes a symlink and nothing else. If there is nothing at the path, RemoveLink succeeds.
func (t WriteTree) RemoveLink(p string) error {
	return t.remove(p, ", not a symlink", fsys.KindSymlink)
}

// RemoveDirectory removes an empty directory. If there is nothing at the path, RemoveDirectory succeeds.
func (t WriteTree) RemoveDirectory(p string) error {
	return t.remove(p, ", not a directory", fsys.KindDirectory)
}

// remove removes what is at a path if it is of one of the kinds. refusal ends the error for another kind.
func (t WriteTree) remove(p, refusal string, kinds ...string) error {
	if !t.parents.has(p) { // its directory may be missing
		if s, err := t.Stat(p); err != nil || !s.Exists {
			return err
		}
	}
	r, err := t.openParent(p)
	if err != nil {
		return err
	}
	defer r.close()
	info, err := r.dir.Lstat(r.base)
	if err == nil && !slices.Contains(kinds, info.Kind) {
		return fault.New(fault.Invalid, "%s is a %s%s", printable(p), info.Kind, refusal)
	}
	if err == nil && info.Kind == fsys.KindDirectory {
		err = r.dir.Rmdir(r.base)
	} else if err == nil {
		err = r.dir.Unlink(r.base)
	}
	switch {
	case errors.Is(err, syscall.ENOTEMPTY), errors.Is(err, syscall.EEXIST):
		return fault.New(fault.Invalid, "%s is not empty, and gyrum removes no directory trees: %w", printable(p), err)
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return explain(p, err)
	}
	return explain(p, r.dir.Sync())
}

// MakeDirectory creates a directory with exactly this mode and owner, whatever the umask and the parent's
// set-group-id bit and default ACL are. Its parent must exist.
func (t WriteTree) MakeDirectory(p string, o Owner) error {
	r, err := t.openParent(p)
	if err != nil {
		return err
	}
	defer r.close()
	t.removeStaleTemps(r)
	return t.makeDirectory(r, p, o)
}

func (t WriteTree) makeDirectory(r *writableParent, p string, o Owner) error {
	// Nobody else can enter the directory before its owner and mode are set.
	if err := r.dir.Mkdir(r.base, 0o700); err != nil {
		return explain(p, err)
	}
	if err := t.setNewAccess(r, p, o); err != nil {
		return errors.Join(err, r.dir.Rmdir(r.base))
	}
	return explain(p, r.dir.Sync())
}

// setNewAccess sets the owner and mode of a new directory.
func (t WriteTree) setNewAccess(r *writableParent, p string, o Owner) error {
	node, info, err := r.pin(p, fsys.KindDirectory)
	if err != nil {
		return err
	}
	defer node.Close()
	if err := t.checkNew(r, info); err != nil {
		return explain(p, err)
	}
	if err := node.RemoveACLs(); err != nil {
		return explain(p, err)
	}
	if err := t.relabel(r.location, node, fsys.KindDirectory, true); err != nil {
		return explain(p, err)
	}
	return explain(p, t.setAccess(node, info, o))
}

// checkNew checks that a directory is the one that was just made. The owner of the parent could have moved another one
// to its place.
func (t WriteTree) checkNew(r *writableParent, info fsys.Info) error {
	dir, err := r.dir.OpenDir(r.base)
	if err != nil {
		return err
	}
	defer dir.Close()
	now, err := dir.Stat()
	if err != nil {
		return err
	}
	if is := empty(dir); !now.Same(info) || !t.trusted(info.UID) || is == nil || !*is {
		return fault.New(fault.UnsafePath, "another user exchanged the new directory: apply again")
	}
	return nil
}

// MakeOwn creates a directory for gyrum's own files, and its missing parents, with mode 0700. An existing directory
// stays as it is.
func (t WriteTree) MakeOwn(p string) error {
	p, err := cleanPath(p)
	if err != nil || p == "/" {
		return err
	}
	s, err := t.Stat(p)
	switch {
	case err != nil:
		return err
	case s.Exists && s.Kind == fsys.KindDirectory:
		return nil
	case s.Exists:
		return fault.New(fault.Invalid, "%s is a %s, not a directory", printable(p), s.Kind)
	case s.BadParent != nil:
		return fault.New(fault.Invalid, "%s is a %s, not a directory", printable(s.BadParent.Path), s.BadParent.Kind)
	case s.MissingParent != "":
		if err := t.MakeOwn(s.MissingParent); err != nil {
			return err
		}
		return t.MakeOwn(p)
	}
	r, err := t.openParent(p)
	if err != nil {
		return err
	}
	defer r.close()
	if err := r.dir.Mkdir(r.base, 0o700); err != nil {
		return fmt.Errorf("make %s: %w", printable(p), err)
	}
	return explain(p, r.dir.Sync())
}
