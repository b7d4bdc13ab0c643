package hosttest

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"gyrum.ai/internal/system/fsys"
)

// FS is a file system in memory. Every call acts as root. Writes that were not synced are kept apart, and Crash can
// lose any part of them. Durable are only the entries of a synced directory, and the content and mode of a synced
// file.
type FS struct {
	// Power counts the changes. It counts syncs too, since a run can be interrupted between a change and its sync.
	Power *Power
	// Inject makes calls fail, if it is set. It is called before each call (create, write, sync, rename, …) with the
	// name that the call is about, or "" for the directory itself.
	Inject func(call, name string) error

	mu      sync.Mutex
	durable disk // the state after a crash that loses every pending change
	live    disk
	pending []*change
	state   uint64 // a number that changes with live
	next    uint64
	clock   clock
}

// NewFS returns a file system with an empty root directory.
func NewFS(power *Power) *FS {
	root := &inode{id: 1, kind: fsys.KindDirectory, mode: 0o755, entries: map[string]uint64{}, nlink: 1}
	d := disk{1: root}
	return &FS{
		Power: power, durable: d, live: d.clone(), next: 2,
		clock: clock{time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC)},
	}
}

// Now returns the time of the model, which advances a little with every call.
func (f *FS) Now() time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	return time.Unix(0, f.clock.tick()).UTC()
}

// current returns a number that changes with every change of the file system.
func (f *FS) current() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state
}

// Crash loses every pending change for which lose returns true, and keeps the others. Then it restores the power. A
// nil lose loses all of them.
func (f *FS) Crash(lose func(n int, c Change) bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for n, c := range f.pending {
		if c.synced || lose != nil && !lose(n, Change{c.call, c.name}) {
			c.apply(f.durable)
		}
	}
	f.pending = nil
	f.live = f.durable.clone()
	f.state++
	f.Power.Restore()
}

// Pending lists the changes that a crash could lose, oldest first.
func (f *FS) Pending() []Change {
	f.mu.Lock()
	defer f.mu.Unlock()
	var out []Change
	for _, c := range f.pending {
		if !c.synced {
			out = append(out, Change{c.call, c.name})
		}
	}
	return out
}

// Root opens "/".
func (f *FS) Root() (fsys.ReadDir, error) { return f.WritableRoot() }

// WritableRoot opens "/" for changing.
func (f *FS) WritableRoot() (fsys.Dir, error) {
	if err := f.Power.On(); err != nil {
		return nil, err
	}
	return &dir{f, 1}, nil
}

// beforeRead is called before every question. Its error is that of the question.
func (f *FS) beforeRead(call, name string) error {
	if err := f.Power.On(); err != nil {
		return err
	}
	return f.inject(call, name)
}

func (f *FS) inject(call, name string) error {
	if f.Inject == nil {
		return nil
	}
	if err := f.Inject(call, name); err != nil {
		return fmt.Errorf("%s: %w", call, err)
	}
	return nil
}

// applyChange makes a change. The change is pending until it is synced.
func (f *FS) applyChange(c *change) error {
	if err := f.inject(c.call, c.name); err != nil {
		return err
	}
	if err := f.Power.Effect(); err != nil {
		return err
	}
	c.apply(f.live)
	f.state++
	f.pending = append(f.pending, c)
	return nil
}

// everything in place of an inode stands for all of them.
const everything = 0

// sync counts as an effect and then makes the changes of one inode durable.
func (f *FS) sync(id uint64) error {
	if err := f.inject("sync", ""); err != nil {
		return err
	}
	if err := f.Power.Effect(); err != nil {
		return err
	}
	f.flush(id)
	return nil
}

// flush makes the changes of one inode durable.
func (f *FS) flush(id uint64) {
	for _, c := range f.pending {
		c.synced = c.synced || id == everything || c.inode == id
	}
	// Changes at the beginning of the list that are durable can be applied for good.
	for len(f.pending) > 0 && f.pending[0].synced {
		f.pending[0].apply(f.durable)
		f.pending = f.pending[1:]
	}
}

// dir is an open directory.
type dir struct {
	fs *FS
	id uint64
}

func (d *dir) lock() func() {
	d.fs.mu.Lock()
	return d.fs.mu.Unlock
}

func failure(call string, err error) error { return fmt.Errorf("%s: %w", call, err) }

// self returns the directory's own inode.
func (d *dir) self() (*inode, error) {
	n := d.fs.live[d.id]
	if n == nil {
		return nil, failure("stat", syscall.ESTALE)
	}
	return n, nil
}

// get returns the inode with a name.
func (d *dir) get(call, name string) (*inode, error) {
	if !fsys.ValidName(name) {
		return nil, failure(call, syscall.EINVAL)
	}
	if len(name) > 255 {
		return nil, failure(call, syscall.ENAMETOOLONG)
	}
	self, err := d.self()
	if err != nil {
		return nil, err
	}
	n := d.fs.live[self.entries[name]]
	if n == nil {
		return nil, failure(call, syscall.ENOENT)
	}
	return n, nil
}

func (d *dir) Stat() (fsys.Info, error) {
	defer d.lock()()
	if err := d.fs.beforeRead("stat", ""); err != nil {
		return fsys.Info{}, err
	}
	n, err := d.self()
	if err != nil {
		return fsys.Info{}, err
	}
	return n.info(), nil
}

// ask returns a copy of the inode with a name, for a question.
func (d *dir) ask(call, name string) (inode, error) {
	defer d.lock()()
	if err := d.fs.beforeRead(call, name); err != nil {
		return inode{}, err
	}
	n, err := d.get(call, name)
	if err != nil {
		return inode{}, err
	}
	return *n, nil
}

func (d *dir) Lstat(name string) (fsys.Info, error) {
	n, err := d.ask("stat", name)
	return n.info(), err
}

func (d *dir) Readlink(name string) (string, error) {
	n, err := d.ask("readlink", name)
	if err == nil && n.kind != fsys.KindSymlink {
		err = failure("readlink", syscall.EINVAL)
	}
	return n.target, err
}

func (d *dir) OpenDir(name string) (fsys.ReadDir, error) { return d.OpenWritable(name) }

func (d *dir) OpenWritable(name string) (fsys.Dir, error) {
	n, err := d.ask("open directory", name)
	if err == nil && n.kind != fsys.KindDirectory {
		err = failure("open directory", syscall.ENOTDIR)
	}
	return &dir{d.fs, n.id}, err
}

func (d *dir) Open(name string) (fsys.OpenFile, error) {
	n, err := d.ask("open", name)
	if err == nil && n.kind != fsys.KindFile {
		err = failure("open", syscall.EINVAL)
	}
	return openFile{bytes.NewReader(n.data), n}, err
}

// openFile is an open file with the content that it had when it was opened.
type openFile struct {
	io.Reader
	n inode
}

func (f openFile) Opened() fsys.Info        { return f.n.info() }
func (f openFile) Stat() (fsys.Info, error) { return f.n.info(), nil }
func (f openFile) ACL() ([]byte, error)     { return f.n.attrs[fsys.ACLName], nil }
func (f openFile) Close() error             { return nil }

func (d *dir) ACL(name string) ([]byte, error) {
	defer d.lock()()
	n, err := d.self()
	if err == nil && name != "" {
		n, err = d.get("read the ACL", name)
	}
	if err != nil {
		return nil, err
	}
	return n.attrs[fsys.ACLName], nil
}

func (d *dir) Names(prefix string, limit int) ([]string, error) {
	defer d.lock()()
	if err := d.fs.beforeRead("list", ""); err != nil {
		return nil, err
	}
	n, err := d.self()
	if err != nil {
		return nil, err
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(n.entries)), func(name string) bool { return !strings.HasPrefix(name, prefix) })
	return names[:min(len(names), limit)], nil
}

func (d *dir) Empty() (bool, error) {
	names, err := d.Names("", 1)
	return len(names) == 0, err
}

// Mounted returns false, since nothing can be mounted in the model.
func (d *dir) Mounted(string) (bool, error) { return false, nil }

func (d *dir) Close() error { return nil }
