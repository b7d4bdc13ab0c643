package files

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// maxTree is how many entries a directory tree has at most that gyrum removes. Anything larger is data.
const maxTree = 100_000

// RemoveTree removes a directory and everything in it. It removes nothing if something is mounted in it, if it has one of gyrum's own
// folders, if it is too large, or if a user could have moved a directory there that he could not have emptied himself. If there is
// nothing at the path, RemoveTree succeeds.
func (t WriteTree) RemoveTree(p string) error {
	s, err := t.Stat(p)
	if err != nil || !s.Exists {
		return err
	}
	r, err := t.openParent(p)
	if err != nil {
		return err
	}
	defer r.close()
	left := maxTree
	if err := t.checkTree(r.dir, r.base, p, s.Dev, &left); err != nil {
		return err
	}
	if err := t.removeTree(r.dir, r.base, s.Dev); err != nil {
		return explain(p, err)
	}
	return explain(p, r.dir.Sync())
}

// MovedDirectory returns the directory, at or below a path, because of which RemoveTree would
// refuse it as one that a user could have moved, and that refusal. It returns "" and nil if there
// is none, or if the tree cannot be read that far.
func (t Tree) MovedDirectory(p string) (dir string, refusal error) {
	at, err := t.parentOf(p, false)
	if err != nil {
		return "", nil
	}
	defer at.close()
	info, err := at.dir.Lstat(at.base)
	if err != nil {
		return "", nil
	}

	left := maxTree
	moved, _ := errors.AsType[movedError](t.checkTree(at.dir, at.base, p, info.Dev, &left))
	return moved.path, moved.error
}

// movedError is the refusal of checkMover, with the path of the directory.
type movedError struct {
	error
	path string
}

func (e movedError) Unwrap() error { return e.error }

// checkTree returns an error if a directory must not be removed with everything in it. left is how many more entries it can have.
func (t Tree) checkTree(parent fsys.ReadDir, name, p string, dev uint64, left *int) error {
	if err := checkMount(parent, name, p); err != nil {
		return err
	}
	dir, err := parent.OpenDir(name)
	if err != nil {
		return explain(p, err)
	}
	defer dir.Close()
	info, err := dir.Stat()
	if err != nil {
		return explain(p, err)
	}
	if info.Dev != dev {
		return fault.New(fault.Invalid, "something is mounted on %s: unmount it first", printable(p))
	}
	if err := t.Fence.CheckDir(p, info); err != nil {
		return err
	}
	names, err := dir.Names("", *left+1)
	if err != nil {
		return explain(p, err)
	}
	if err := t.checkMover(parent, info, p, names); err != nil {
		return err
	}
	if *left -= len(names); *left < 0 {
		return fault.New(fault.Invalid, "%s has more than %d entries, and gyrum does not remove a tree that large: use a command", printable(p), maxTree)
	}
	for _, name := range names {
		info, err := dir.Lstat(name)
		if err == nil && info.Kind == fsys.KindDirectory {
			err = t.checkTree(dir, name, path.Join(p, name), dev, left)
		} else if err == nil {
			err = checkMount(dir, name, path.Join(p, name))
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// checkMover returns an error if a directory has something in it, and a user could have moved it to its place in parent who could not
// have emptied it. names are what is in it.
func (t Tree) checkMover(parent fsys.ReadDir, dir fsys.Info, p string, names []string) error {
	above, err := parent.Stat()
	if err != nil {
		return explain(p, err)
	}
	open := func(d fsys.Info) bool { return d.Mode&0o022 != 0 && d.Mode&0o1000 == 0 }
	if len(names) == 0 || (t.trusted(above.UID) || above.UID == dir.UID) && (!open(above) || open(dir)) {
		return nil
	}
	refusal := fault.New(fault.UnsafePath, "%s is not empty, and a non-root user could have moved it there: "+
		"inspect its contents, then remove it yourself", printable(p))
	return movedError{refusal, p}
}

// checkMount returns an error if something is mounted on a name in a directory.
func checkMount(dir fsys.ReadDir, name, p string) error {
	mounted, err := dir.Mounted(name)
	if err != nil {
		return explain(p, err)
	}
	if mounted {
		return fault.New(fault.Invalid, "something is mounted on %s: unmount it first", printable(p))
	}
	return nil
}

// removeTree removes what has a name in a directory, and everything in it. It follows no symlink and enters no other file system.
func (t Tree) removeTree(parent fsys.Dir, name string, dev uint64) error {
	info, err := parent.Lstat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if info.Kind != fsys.KindDirectory {
		return parent.Unlink(name)
	}
	if err := checkMount(parent, name, name); err != nil {
		return err
	}
	dir, err := parent.OpenWritable(name)
	if err != nil {
		return err
	}
	defer dir.Close()
	if info, err = dir.Stat(); err != nil || info.Dev != dev {
		return errors.Join(err, fault.New(fault.Invalid, "something was mounted in it meanwhile"))
	}
	names, err := dir.Names("", maxTree)
	if err != nil {
		return err
	}
	if err := t.checkMover(parent, info, name, names); err != nil { // somebody can have exchanged it since it was checked
		return err
	}
	// gyrum's own files go last, such as the list of what it has unpacked there: without it, an interrupted removal could not go on.
	isOwn := func(n string) bool { return strings.HasPrefix(n, tempPrefix) }
	own := slices.DeleteFunc(slices.Clone(names), func(n string) bool { return !isOwn(n) })
	for _, n := range append(slices.DeleteFunc(names, isOwn), own...) {
		if err := t.removeTree(dir, n, dev); err != nil {
			return err
		}
	}
	return parent.Rmdir(name)
}
