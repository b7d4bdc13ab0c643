// Package unpack keeps the entries of an archive in a directory that also holds other things: declared resources, and the data of a
// service. It changes entries one by one and never moves or copies anything else. It follows no symlink below the directory.
package unpack

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Claim is what other resources declare about a path in the directory. It takes precedence over the archive.
type Claim struct {
	// Whole means that the archive leaves out the path and everything below it.
	Whole bool
	// Absent means that the path is declared absent, and Force that this includes the contents of a directory.
	Absent, Force bool
	// Access is the kind of a file or directory that is declared without content. Mode, Owner and Group report which of these it declares.
	Access             string
	Mode, Owner, Group bool
	// By is the id of the resource that declares Access.
	By string
	// Recursive means that the owner and group of a directory also apply to its contents.
	Recursive bool
	// Declared returns its argument with the declared mode and owners. It may be nil.
	Declared func(files.Owner) files.Owner
	// Edits are the managed lines of a file. Each returns the text with its line as declared.
	Edits []func([]byte) ([]byte, error)
}

// ClaimAt returns the claim on a path, with the owner and group that the nearest recursive directory above it declares.
func ClaimAt(claims map[string]Claim, name string) Claim {
	own := claims[name]
	for dir := path.Dir(name); dir != "." && !own.Recursive; dir = path.Dir(dir) {
		above := claims[dir]
		if !above.Recursive {
			continue
		}
		c := own
		c.Owner, c.Group = own.Owner || above.Owner, own.Group || above.Group
		c.Declared = func(o files.Owner) files.Owner {
			inherited := above.Declared(o)
			if o.UID, o.GID = inherited.UID, inherited.GID; own.Declared != nil {
				return own.Declared(o)
			}
			return o
		}
		return c
	}
	return own
}

// Target is the directory of an archive.
type Target struct {
	Path string
	// Origin identifies the archive and the way it is unpacked.
	Origin string
	// Claims has the names relative to Path.
	Claims map[string]Claim
	// Admit may be nil.
	Admit Admit
}

// directory is an open Target.
type directory struct {
	Target
	tree files.Tree
	top  fsys.Info
	// open holds the target and the directories on the way to the one that was used last, whose names are in names.
	open  []fsys.ReadDir
	names []string
	// writable is set if open holds values of fsys.Dir.
	writable bool

	// list is empty unless trusted is set. listed reports whether there is one at all.
	list            list
	listed, trusted bool
}

func (t Target) read(tree files.Tree) (*directory, error) {
	top, err := tree.OpenDir(t.Path)
	if err != nil {
		return nil, err
	}
	return t.load(tree, top, false)
}

func (t Target) write(tree files.WriteTree) (*directory, error) {
	top, err := tree.OpenWritable(t.Path)
	if err != nil {
		return nil, err
	}
	return t.load(tree.Tree, top, true)
}

func (t Target) load(tree files.Tree, top fsys.ReadDir, writable bool) (d *directory, err error) {
	d = &directory{Target: t, tree: tree, open: []fsys.ReadDir{top}, writable: writable}
	if d.top, err = top.Stat(); err == nil {
		err = errors.Join(tree.Fence.CheckDir(t.Path, d.top), d.loadList())
	}
	if err != nil {
		d.close()
		return nil, at(path.Join(t.Path, ListName), err)
	}
	return d, nil
}

// loadList trusts only a list that the owner of the directory cannot have written.
func (d *directory) loadList() error {
	info, err := d.lstat(ListName)
	if d.listed = info.Kind != ""; err != nil || info.Kind != fsys.KindFile || !d.closed(info) {
		return err
	}
	var text strings.Builder
	if info, err = d.copyFile(&text, ListName, maxList); err != nil || !d.closed(info) {
		return err
	}
	var version int
	if _, err := fmt.Sscanf(text.String(), "gyrum-download/%d", &version); err == nil && version > listVersion {
		return drift.CheckVersion(version, listVersion)
	}
	d.list, err = parseList(text.String())
	d.trusted = err == nil
	return nil
}

// closed reports whether only root can write to a file or directory.
func (d *directory) closed(info fsys.Info) bool { return d.isRoot(info.UID) && info.Mode&0o022 == 0 }

func (d *directory) isRoot(uid uint32) bool { return uid == 0 || uid == d.tree.Self }

func (d *directory) close() {
	for _, dir := range d.open {
		dir.Close()
	}
}

// enter returns a directory below the target, valid until the next call. The error wraps fs.ErrNotExist also if something else is in
// the place of a directory.
func (d *directory) enter(name string) (fsys.ReadDir, error) {
	var names []string
	if name != "." {
		names = strings.Split(name, "/")
	}
	for n := len(d.names); n > len(names) || !slices.Equal(d.names, names[:n]); n-- {
		d.open[n].Close()
		d.open, d.names = d.open[:n], d.names[:n-1]
	}
	for _, next := range names[len(d.names):] {
		dir, err := d.child(d.open[len(d.names)], next)
		if err != nil {
			return nil, err
		}
		d.open, d.names = append(d.open, dir), append(d.names, next)
	}
	return d.open[len(d.names)], nil
}

func (d *directory) child(parent fsys.ReadDir, name string) (dir fsys.ReadDir, err error) {
	info, err := parent.Lstat(name)
	switch {
	case err != nil:
	case info.Kind != fsys.KindDirectory:
		err = fs.ErrNotExist
	case d.writable:
		dir, err = parent.(fsys.Dir).OpenWritable(name)
	default:
		dir, err = parent.OpenDir(name)
	}
	if err != nil {
		return nil, err
	}
	if info, err = dir.Stat(); err == nil {
		err = d.tree.Fence.CheckDir(name, info)
	}
	if err != nil {
		dir.Close()
		return nil, err
	}
	return dir, nil
}

// change calls f with the parent of a name.
func (d *directory) change(name string, f func(parent fsys.Dir, base string) error) error {
	parent, err := d.enter(path.Dir(name))
	if err == nil {
		err = f(parent.(fsys.Dir), path.Base(name))
	}
	return at(name, err)
}

// lstat describes a name. The kind is empty if nothing is there.
func (d *directory) lstat(name string) (info fsys.Info, err error) {
	if d.tree.Opened != nil {
		d.tree.Opened(path.Join(d.Path, name))
	}
	parent, err := d.enter(path.Dir(name))
	if err == nil {
		info, err = parent.Lstat(path.Base(name))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fsys.Info{}, nil
	}
	return info, err
}

// copyFile copies at most limit bytes of a file, and describes the file that it read.
func (d *directory) copyFile(w io.Writer, name string, limit int64) (fsys.Info, error) {
	parent, err := d.enter(path.Dir(name))
	if err != nil {
		return fsys.Info{}, err
	}
	f, err := parent.Open(path.Base(name))
	if err != nil {
		return fsys.Info{}, err
	}
	defer f.Close()
	_, err = io.Copy(w, io.LimitReader(f, limit))
	return f.Opened(), err
}

// contents returns the names in a directory that have a prefix, and none if there is no such directory.
func (d *directory) contents(name, prefix string) ([]string, error) {
	dir, err := d.enter(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, at(name, err)
	}
	return dir.Names(prefix, math.MaxInt)
}

// foreign reports whether the directory has contents although gyrum has unpacked nothing there. What is declared does not count, nor
// what an interrupted run left.
func (d *directory) foreign() (bool, error) {
	if d.listed {
		return false, nil
	}
	names, err := d.contents(".", "")
	return slices.ContainsFunc(names, func(name string) bool {
		_, declared := d.Claims[name]
		return !declared && !files.IsTemp(name)
	}), err
}

// yields reports whether an entry of the archive gives way to a declared resource.
func (t Target) yields(name, kind string) bool {
	for ; name != "."; name, kind = path.Dir(name), fsys.KindDirectory {
		if c := t.Claims[name]; c.Whole || c.Access != "" && c.Access != kind || name == ListName {
			return true
		}
	}
	return false
}

// at adds a name to an error.
func at(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%q: %w", name, err)
}
