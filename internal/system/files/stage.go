package files

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// syncEach is how many changes are made durable one by one. More of them are synced together with everything else that
// the file system has to write, which costs far less than many single syncs but waits for the writes of other programs.
const syncEach = 16

// Batch makes many changes of a tree durable with few syncs, in three steps:
//
//	b := tree.Batch(len(changes))
//	defer b.Close()
//	staged, err := b.Stage(path, func(t files.WriteTree) error { return t.Replace(path, content, owner) }) // beside its place
//	err = b.Sync()          // what was written is on disk
//	err = staged.Commit()   // the new file takes its place
//	err = b.Sync()          // so do the names
//
// The methods of WriteTree do their usual work on a tree that leaves out the syncs and keeps the renames back. Between the
// first Sync and the first Commit, the new files can be judged. A Batch is used by one goroutine; others can stage changes in a Share of it.
type Batch struct {
	tree   WriteTree
	many   bool
	shares []*Batch
	// held are the directories that stay open until Close, and places finds them by device and inode.
	held   []*heldDir
	places map[[2]uint64]*heldDir
	// staging receives the renames of the present call of Stage. It is nil outside of one.
	staging *Staged
	parents parents
}

// parents are folders that were opened to stage files in them, by their paths. The way to such a folder is checked once for all files
// of a batch that are staged in it, since they take their places in the open folder anyway, wherever that is by then.
type parents map[string]*location

// get returns the location of a path if the batch holds its folder open.
func (k parents) get(p string) *location {
	cut := strings.LastIndexByte(p, '/')
	at := k[p[:cut]]
	if at == nil || !at.dir.(*batchDir).keep {
		return nil
	}
	found := *at
	found.base = p[cut+1:]
	return &found
}

// has reports whether the batch holds the directory of a path open.
func (k parents) has(p string) bool { return path.IsAbs(p) && k.get(p) != nil }

// add remembers the folder of a path.
func (k parents) add(p string, at *location) {
	if k != nil && at.dir != nil {
		k[p[:strings.LastIndexByte(p, '/')]] = at
	}
}

// heldDir is a directory with changes that are not durable yet.
type heldDir struct {
	fsys.Dir
	device uint64
	all    bool // one call can sync its whole file system
	names  bool // names in it changed
	inodes bool // files on its device changed and were not synced
}

// Batch returns a batch for about this many changes.
func (t WriteTree) Batch(changes int) *Batch { return t.batch(changes > syncEach) }

func (t WriteTree) batch(many bool) *Batch {
	b := &Batch{tree: t, many: many, places: map[[2]uint64]*heldDir{}, parents: parents{}}
	b.tree.FS = batchFS{t.FS, b}
	return b
}

// Share returns a batch for another goroutine. Sync and Close of b include it.
func (b *Batch) Share() *Batch {
	t := b.tree
	t.FS = t.FS.(batchFS).FS
	s := t.batch(b.many)
	b.shares = append(b.shares, s)
	return s
}

// all lists the open directories of the batch and its shares.
func (b *Batch) all() []*heldDir {
	held := slices.Clone(b.held)
	for _, s := range b.shares {
		held = append(held, s.held...)
	}
	return held
}

// Tree returns the tree whose changes become durable with the next Sync.
func (b *Batch) Tree() WriteTree {
	clear(b.parents) // a change can replace a folder
	return b.tree
}

// FixedTree is Tree for changes that replace no directory and no symlink. It checks the path to each directory once.
func (b *Batch) FixedTree() WriteTree {
	t := b.tree
	t.parents = parents{}
	return t
}

// Staged is a change that is written and has not taken its place.
type Staged struct {
	path    string
	renames []rename
}

type rename struct {
	dir      *heldDir
	from, to string
}

// Stage calls write, which changes what is at p, and keeps back the rename by which the new file takes its place.
func (b *Batch) Stage(p string, write func(t WriteTree) error) (*Staged, error) {
	s := &Staged{path: p}
	b.staging = s
	t := b.tree
	t.parents = b.parents
	err := write(t)
	b.staging = nil
	if err != nil {
		return nil, errors.Join(err, s.Drop())
	}
	return s, nil
}

// Waiting returns the path of the file that waits to take its place. It is empty if there is none.
func (s *Staged) Waiting() string {
	if len(s.renames) == 0 {
		return ""
	}
	return path.Join(path.Dir(s.path), s.renames[0].from)
}

// Commit puts the change in its place.
func (s *Staged) Commit() error {
	for i, r := range s.renames {
		r.dir.names = true
		if err := r.dir.Rename(r.from, r.to); err != nil {
			s.renames = s.renames[i:]
			return errors.Join(explain(s.path, err), s.Drop())
		}
	}
	s.renames = nil
	return nil
}

// Drop removes what was written. After Commit it does nothing.
func (s *Staged) Drop() error {
	var errs []error
	for _, r := range s.renames {
		if err := r.dir.Unlink(r.from); err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, fmt.Errorf("the temporary file %s could not be removed: %w", r.from, err))
		}
	}
	s.renames = nil
	return errors.Join(errs...)
}

// Sync makes everything durable that was done so far.
func (b *Batch) Sync() error {
	devices := map[uint64]bool{}
	held := b.all()
	for _, d := range held {
		if b.many && d.all && (d.names || d.inodes) && !devices[d.device] {
			if err := d.SyncAll(); err != nil {
				return fault.Of(fmt.Errorf("the data could not be synced to disk: %w", err))
			}
			devices[d.device] = true
		}
	}
	for _, d := range held {
		if d.names && !devices[d.device] {
			if err := d.Sync(); err != nil {
				return fault.Of(fmt.Errorf("a directory could not be synced to disk: %w", err))
			}
		}
		d.names, d.inodes = false, false
	}
	return nil
}

// Close closes the directories.
func (b *Batch) Close() {
	for _, d := range b.all() {
		_ = d.Dir.Close()
	}
	b.held, b.places, b.shares = nil, nil, nil
}

// batchFS is the file system of a batch's tree.
type batchFS struct {
	fsys.FS
	b *Batch
}

func (f batchFS) WritableRoot() (fsys.Dir, error) { return f.b.wrap(f.FS.WritableRoot()) }

func (b *Batch) wrap(d fsys.Dir, err error) (fsys.Dir, error) {
	if err != nil {
		return nil, err
	}
	return &batchDir{Dir: d, b: b}, nil
}

// batchDir is a directory in which the syncs are left to the batch.
type batchDir struct {
	fsys.Dir
	b    *Batch
	held *heldDir // nil until something in it changes
	keep bool     // held is this very handle, so the batch closes it
}

func (d *batchDir) OpenWritable(name string) (fsys.Dir, error) {
	return d.b.wrap(d.Dir.OpenWritable(name))
}

// hold returns the batch's handle of the directory. It is opened before anything is written, so that a later SyncAll
// reports what went wrong since.
func (d *batchDir) hold() (*heldDir, error) {
	if d.held != nil {
		return d.held, nil
	}
	info, err := d.Dir.Stat()
	if err != nil {
		return nil, err
	}
	key := [2]uint64{info.Dev, info.Ino}
	if d.held = d.b.places[key]; d.held == nil {
		d.held = &heldDir{Dir: d.Dir, device: info.Dev, all: d.b.many && d.Dir.SyncsAll()}
		d.b.held, d.b.places[key], d.keep = append(d.b.held, d.held), d.held, true
	}
	return d.held, nil
}

func (d *batchDir) Close() error {
	if d.keep {
		return nil
	}
	return d.Dir.Close()
}

func (d *batchDir) Sync() error {
	held, err := d.hold()
	if err == nil {
		held.names = true
	}
	return err
}

func (d *batchDir) Rename(from, to string) error {
	held, err := d.hold()
	if err != nil {
		return err
	}
	held.names = true
	if d.b.staging == nil {
		return d.Dir.Rename(from, to)
	}
	d.b.staging.renames = append(d.b.staging.renames, rename{held, from, to})
	return nil
}

func (d *batchDir) Create(name string, mode uint32) (fsys.File, error) {
	held, err := d.hold()
	if err != nil {
		return nil, err
	}
	f, err := d.Dir.Create(name, mode)
	if err != nil || !held.all {
		return f, err
	}
	return batchFile{f, held}, nil
}

func (d *batchDir) Pin(name string) (fsys.Node, error) {
	held, err := d.hold()
	if err != nil {
		return nil, err
	}
	n, err := d.Dir.Pin(name)
	if err != nil || !held.all {
		return n, err
	}
	return batchNode{n, held}, nil
}

type batchFile struct {
	fsys.File
	held *heldDir
}

func (f batchFile) Sync() error {
	f.held.inodes = true
	return nil
}

type batchNode struct {
	fsys.Node
	held *heldDir
}

func (n batchNode) Sync() error {
	n.held.inodes = true
	return nil
}
