package files

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strings"
	"time"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// The limits of a tree whose ownership is managed.
const (
	maxOwned      = 1_000_000
	maxOwnedDepth = 200
)

// ctimeTick is longer than the interval within which two changes of an inode can get the same ctime.
const ctimeTick = 50 * time.Millisecond

// Ownership is the owner and group of everything in a directory. Either may be Unchanged.
type Ownership struct {
	UID, GID uint32
	// FileMode is the mode of the regular files, or nil if that is not managed.
	FileMode *uint32
	// ExecutableMode replaces FileMode for the files that have an execute bit, and DirectoryMode is for subdirectories. Both may be nil.
	ExecutableMode, DirectoryMode *uint32
	// Except has what others manage, by the path relative to the directory.
	Except map[string]Exception
}

// modeFor returns the mode that an entry should have, or nil if that is not managed.
func (o Ownership) modeFor(i fsys.Info) *uint32 {
	const executeBits = 0o111
	becomesExecutable := o.FileMode != nil && *o.FileMode&executeBits != 0
	switch {
	case i.Kind == fsys.KindDirectory:
		return o.DirectoryMode
	case i.Kind != fsys.KindFile:
		return nil
	case o.ExecutableMode != nil && (i.Mode&executeBits != 0 || becomesExecutable):
		return o.ExecutableMode
	}
	return o.FileMode
}

// Exception says whether others manage the owner of an entry, its group, everything below it, and its mode.
type Exception struct{ Owner, Group, Below, Mode bool }

// Misowned counts the entries of a tree with another owner or group.
type Misowned struct {
	// Count includes Unsafe, the devices and the files with a hard link outside the tree.
	Count, Unsafe int
	// Mounts counts the mount points and subvolumes with another owner or group that nobody else manages. They are not in Count.
	Mounts int
	// Modes counts the entries with another mode. They are in Count only if their owner or group differs too, but they can be in Unsafe.
	Modes  int
	linked map[[2]uint64]*linked
}

// linked is an inode with several names, and those that a walk has found.
type linked struct {
	fsys.Info
	names map[linkName]bool
}

type linkName struct {
	dir  uint64
	name string
}

func (l *linked) allInside() bool { return uint64(len(l.names)) == l.Nlink }

func isDevice(i fsys.Info) bool { return i.Kind == fsys.KindBlock || i.Kind == fsys.KindChar }

func hasOtherNames(i fsys.Info) bool { return i.Kind != fsys.KindDirectory && i.Nlink > 1 }

func (o Owner) owns(i fsys.Info) bool {
	o = o.resolve(i)
	return o.UID == i.UID && o.GID == i.GID
}

// entryAccess is what one entry of a tree should have.
type entryAccess struct {
	Owner
	mode *uint32
}

func (a entryAccess) hasMode(i fsys.Info) bool {
	return a.mode == nil || i.Mode == *a.mode
}

func (a entryAccess) fits(i fsys.Info) bool { return a.owns(i) && a.hasMode(i) }

// ownerWalk visits the misowned entries of a tree through open directories. It skips mounts and gyrum's own directories.
type ownerWalk struct {
	Ownership
	fence *Fence
	seen  int
	// mounts counts the skipped mounts that are misowned.
	mounts int
	open   func(dir fsys.ReadDir, name string) (fsys.ReadDir, error)
	visit  func(dir fsys.ReadDir, at linkName, info fsys.Info, want entryAccess) error
}

func (w *ownerWalk) walk(ctx context.Context, dir fsys.ReadDir, rel string) error {
	self, err := dir.Stat()
	if err != nil || w.fence.nameOf(self) != "" {
		return err
	}
	names, err := dir.Names("", maxOwned-w.seen+1)
	if err != nil {
		return err
	}
	if w.seen += len(names); w.seen > maxOwned || strings.Count(rel, "/") >= maxOwnedDepth {
		return fault.New(fault.Invalid, "more than %d entries or %d levels; use recursive on smaller directories", maxOwned, maxOwnedDepth)
	}
	for _, name := range names {
		if err := w.entry(ctx, dir, self, path.Join(rel, name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if err := ctx.Err(); err != nil {
			return err
		}
	}
	return nil
}

func (w *ownerWalk) entry(ctx context.Context, dir fsys.ReadDir, parent fsys.Info, rel string) error {
	name, except, want := path.Base(rel), w.Except[rel], entryAccess{Owner: Owner{UID: w.UID, GID: w.GID}}
	if except.Owner {
		want.UID = Unchanged
	}
	if except.Group {
		want.GID = Unchanged
	}
	info, err := dir.Lstat(name)
	if !except.Mode && !except.Below {
		want.mode = w.modeFor(info)
	}
	isDir := info.Kind == fsys.KindDirectory
	if err != nil || !isDir && want.fits(info) || w.fence.nameOf(info) != "" {
		return err
	}
	// On overlayfs, only directories have the device of their parent.
	if mounted, err := dir.Mounted(name); err != nil || mounted || isDir && info.Dev != parent.Dev {
		if _, managed := w.Except[rel]; !managed && !want.owns(info) {
			w.mounts++
		}
		return err
	}
	if isDir && !except.Below {
		if err := w.enter(ctx, dir, info, rel); err != nil {
			return err
		}
	}
	if want.fits(info) {
		return nil
	}
	return w.visit(dir, linkName{parent.Ino, name}, info, want)
}

func (w *ownerWalk) enter(ctx context.Context, parent fsys.ReadDir, info fsys.Info, rel string) error {
	dir, err := w.open(parent, path.Base(rel))
	if err != nil {
		return err
	}
	defer dir.Close()
	if now, err := dir.Stat(); err != nil || !now.Same(info) {
		return fault.New(fault.Busy, "a directory in it was replaced meanwhile; try again")
	}
	return w.walk(ctx, dir, rel)
}

// Misowned compares the owners of everything in a directory.
func (t Tree) Misowned(ctx context.Context, p string, o Ownership) (Misowned, error) {
	at, err := t.parentOf(p, false)
	if err != nil {
		return Misowned{}, err
	}
	defer at.close()
	dir, err := at.dir.OpenDir(at.base)
	if err != nil {
		return Misowned{}, explain(p, err)
	}
	defer dir.Close()
	m, err := t.misowned(ctx, dir, o)
	return m, explain(p, err)
}

func (t Tree) misowned(ctx context.Context, dir fsys.ReadDir, o Ownership) (Misowned, error) {
	m := Misowned{linked: map[[2]uint64]*linked{}}
	w := ownerWalk{Ownership: o, fence: t.Fence, open: fsys.ReadDir.OpenDir}
	w.visit = func(_ fsys.ReadDir, at linkName, info fsys.Info, want entryAccess) error {
		if !want.owns(info) {
			m.Count++
		}
		if !want.hasMode(info) {
			m.Modes++
		}
		if isDevice(info) {
			m.Unsafe++
		} else if id := [2]uint64{info.Dev, info.Ino}; hasOtherNames(info) {
			if m.linked[id] == nil {
				m.linked[id] = &linked{info, map[linkName]bool{}}
			}
			m.linked[id].names[at] = true
		}
		return nil
	}
	err := w.walk(ctx, dir, "")
	m.Mounts = w.mounts
	for _, l := range m.linked {
		if !l.allInside() {
			m.Unsafe += len(l.names)
		}
	}
	return m, err
}

type entryChowner interface {
	ChownEntry(name string, uid, gid uint32, allow func(fsys.Info) bool) error
	ChmodEntry(name string, mode uint32, allow func(fsys.Info) bool) error
}

// ChownTree sets the owners and the file mode of everything in a directory, which must have them already. It leaves out the unsafe entries and those that
// change meanwhile, so Misowned still reports these.
func (t WriteTree) ChownTree(ctx context.Context, p string, o Ownership) error {
	// Each change moves the ctime of a file with several links, so the mode takes a pass of its own.
	hasModes := o.FileMode != nil || o.ExecutableMode != nil || o.DirectoryMode != nil
	if err := t.changeTree(ctx, p, Ownership{UID: o.UID, GID: o.GID, Except: o.Except}); err != nil || !hasModes {
		return err
	}
	return t.changeTree(ctx, p, o)
}

// changeTree changes the mode of each entry that needs it, and otherwise its owner.
func (t WriteTree) changeTree(ctx context.Context, p string, o Ownership) error {
	r, err := t.openParent(p)
	if err != nil {
		return err
	}
	defer r.close()
	top, err := r.dir.OpenWritable(r.base)
	if err != nil {
		return explain(p, err)
	}
	defer top.Close()
	if info, err := top.Stat(); err != nil || !(Owner{UID: o.UID, GID: o.GID}).owns(info) {
		return fault.New(fault.UnsafePath, "%s itself has another owner or group, so its contents stay as they are", printable(p))
	}
	// A link that moves during the count could be counted twice. From here on, that gives its inode a later ctime.
	settled := time.Now().UnixNano()
	time.Sleep(ctimeTick)
	m, err := t.misowned(ctx, top, o)
	if err != nil {
		return explain(p, err)
	}
	w := ownerWalk{Ownership: o, fence: t.Fence}
	w.open = func(dir fsys.ReadDir, name string) (fsys.ReadDir, error) { return dir.(fsys.Dir).OpenWritable(name) }
	w.visit = func(dir fsys.ReadDir, at linkName, seen fsys.Info, want entryAccess) error {
		chowner, ok := dir.(entryChowner)
		if !ok {
			return errors.ErrUnsupported
		}
		allow := func(info fsys.Info) bool {
			l := m.linked[[2]uint64{info.Dev, info.Ino}]
			return info.Same(seen) && info.Kind == seen.Kind && !isDevice(info) &&
				(!hasOtherNames(info) || l != nil && l.allInside() && l.Info == info && info.CTime <= settled)
		}
		if !want.hasMode(seen) {
			return chowner.ChmodEntry(at.name, *want.mode, allow)
		}
		return chowner.ChownEntry(at.name, want.UID, want.GID, allow)
	}
	if err = w.walk(ctx, top, ""); err == nil && top.SyncsAll() {
		err = top.SyncAll()
	}
	return explain(p, err)
}
