// Package files reads and changes files, directories and symlinks safely. An unprivileged user cannot redirect a
// change to another place, and no file is ever half written. The package opens one directory after the other with
// package fsys, and never follows a symlink in the last step.
//
//	tree := files.NewWriteTree(fsys.System("/"), uint32(os.Geteuid()))
//	err := tree.Replace("/etc/motd", []byte("hello\n"), files.Owner{Mode: 0o644})
//
// The package knows no resources, no account names and no secrets.
package files

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"
	"syscall"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// maxLinks is how many symlinks one path may have. The kernel has the same limit.
const maxLinks = 40

// Tree is a file system with the rules for opening paths in it.
type Tree struct {
	FS fsys.ReadFS
	// Self is the user that the program runs as. Its directories and links are trusted as much as root's.
	Self uint32
	// DirCache keeps recently used directories open. If it is nil, every path is opened from the root.
	DirCache *DirCache
	// Opened gets the path of everything that is looked at. It may be nil.
	Opened func(path string)
	// Fence keeps the paths of resources out of gyrum's own folders. It is nil for gyrum's own files.
	Fence *Fence
}

func (t Tree) note(p string) {
	if t.Opened != nil {
		t.Opened(p)
	}
}

// location is the parent directory of a path, or the reason why there is none.
type location struct {
	// dir contains the last element. It is nil if missing or bad is set.
	dir fsys.ReadDir
	// base is the last element, empty for "/".
	base string
	// real is the path of dir, without symlinks.
	real string
	// owner is the owner of dir.
	owner uint32
	// inode has the device and the number of dir.
	inode [2]uint64
	access
	// closed is set if a directory on the way does not let every user pass.
	closed bool
	// own is the name of dir below one of gyrum's own folders, if the way leads through that folder.
	own string
	// missing is the first ancestor that does not exist. bad is an ancestor that is not a directory.
	missing string
	bad     *BadParent
}

// access is what others than the owners could do in the directories on the way to a path.
type access struct {
	// shared is set if others could create entries in one of them.
	shared bool
	// movable is set if others could also rename entries there that are not theirs: the directory is not sticky.
	movable bool
}

// add adds a directory on the way. An ACL that lets others write shows in the group's bit, whatever the group is.
func (a *access) add(dir fsys.Info) {
	if dir.Mode&0o022 != 0 {
		a.shared = true
		a.movable = a.movable || dir.Mode&0o1000 == 0
	}
}

// BadParent is an ancestor of a path that is not a directory.
type BadParent struct {
	// Path is the path of the ancestor.
	Path string `json:"path"`
	// Kind is what it is, in the words of Stat.
	Kind string `json:"kind"`
}

func (p *location) close() {
	if p.dir != nil {
		p.dir.Close()
	}
}

// parentError returns the reason why the parent directory cannot be used, or nil if it can.
func (p *location) parentError(of string) error {
	switch {
	case p.missing != "":
		return fault.New(fault.Invalid, "%s: the directory %s does not exist", printable(of), printable(p.missing))
	case p.bad != nil:
		return fault.New(fault.Invalid, "%s: %s is a %s, not a directory", printable(of), printable(p.bad.Path), p.bad.Kind)
	}
	return nil
}

// printable returns a path as readable text.
func printable(p string) string { return canonical.Text(p) }

// cleanPath returns the path without superfluous slashes. It rejects a path that is not absolute or that contains
// "..".
func cleanPath(p string) (string, error) {
	if !strings.HasPrefix(p, "/") || strings.ContainsRune(p, 0) {
		return "", fault.New(fault.Invalid, "%q is not an absolute path", p)
	}
	if strings.Contains(p+"/", "/../") {
		return "", fault.New(fault.Invalid, "%s: a path must not have .. in it", printable(p))
	}
	return path.Clean(p), nil
}

// step is one open directory on the way to a path.
type step struct {
	dir   fsys.ReadDir
	name  string
	owner uint32
	// inode, closed and own are as in location.
	inode  [2]uint64
	closed bool
	own    string
}

// walker opens the directories from the root to a path.
type walker struct {
	Tree
	// write is set if the directories are opened for writing.
	write fsys.FS
	// unchecked skips the checks of who owns the directories and links on the way. It is only for questions that lead
	// to no change.
	unchecked bool
	// start is the path of the first step. It is empty for the root.
	start string
	steps []step
	links int
	// access covers every directory that was entered, also those that a symlink led out of.
	access
}

// walkerAt returns a walker that stands in an open directory, which stays the caller's. It can only descend.
func walkerAt(t Tree, at *location, unchecked bool) *walker {
	first := step{dir: at.dir, owner: at.owner, inode: at.inode, closed: at.closed, own: at.own}
	return &walker{Tree: t, unchecked: unchecked, start: strings.TrimSuffix(at.real, "/"), steps: []step{first}, access: at.access}
}

// at returns the path of a name in the current directory.
func (w *walker) at(name string) string {
	var b strings.Builder
	b.WriteString(w.start)
	for _, s := range w.steps[1:] {
		b.WriteString("/" + s.name)
	}
	return b.String() + "/" + name
}

func (w *walker) top() *step { return &w.steps[len(w.steps)-1] }

// pop leaves the current directory. In the root it does nothing.
func (w *walker) pop() {
	if len(w.steps) > 1 {
		w.top().dir.Close()
		w.steps = w.steps[:len(w.steps)-1]
	}
}

func (w *walker) close() {
	for _, s := range w.steps {
		s.dir.Close()
	}
	w.steps = nil
}

// trusted reports whether a user can do everything that the program can.
func (t Tree) trusted(uid uint32) bool { return uid == 0 || uid == t.Self }

// begin opens the root directory.
func (w *walker) begin() error {
	var root fsys.ReadDir
	var err error
	if w.write != nil {
		root, err = w.write.WritableRoot()
	} else {
		root, err = w.FS.Root()
	}
	if err != nil {
		return fmt.Errorf("/: %w", err)
	}
	info, err := root.Stat()
	if err != nil {
		root.Close()
		return fmt.Errorf("/: %w", err)
	}
	w.add(info)
	w.steps = []step{w.enter(step{}, root, "", info)}
	return nil
}

// enter returns the step into an open directory.
func (w *walker) enter(from step, dir fsys.ReadDir, name string, info fsys.Info) step {
	s := step{dir: dir, name: name, owner: info.UID, inode: [2]uint64{info.Dev, info.Ino}, own: w.Fence.nameOf(info)}
	if s.own == "" && from.own != "" {
		s.own = from.own + "/" + name
	}
	s.closed = from.closed || !everyoneMay(info, fsys.MayEnter, func() ([]byte, error) { return dir.ACL("") })
	return s
}

// parents opens the directory that contains the last element of p. p must come from cleanPath.
func (w *walker) parents(p string) (*location, error) {
	if err := w.begin(); err != nil {
		return nil, err
	}
	defer w.close()
	names := strings.Split(strings.TrimPrefix(p, "/"), "/")
	base := names[len(names)-1]
	found, _, err := w.walk(names[:len(names)-1])
	if err != nil || found != nil {
		return found, err
	}
	return w.leave(base), nil
}

// leave returns the location of a name in the current directory. The caller closes it.
func (w *walker) leave(base string) *location {
	last := w.top()
	end := &location{
		dir: last.dir, base: base, real: path.Clean(w.at("")),
		owner: last.owner, inode: last.inode, access: w.access, closed: last.closed, own: last.own,
	}
	w.steps = w.steps[:len(w.steps)-1]
	return end
}

// walk enters the directories with these names. If it cannot go on, it returns the location of the obstacle and the
// names that are left.
func (w *walker) walk(names []string) (*location, []string, error) {
	for len(names) > 0 {
		name := names[0]
		names = names[1:]
		switch name {
		case "", ".":
			continue
		case "..":
			w.pop()
			continue
		}
		here := w.top()
		info, err := here.dir.Lstat(name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return &location{missing: w.at(name)}, names, nil
		case err != nil:
			return nil, nil, fault.Of(fmt.Errorf("%s: %w", printable(w.at(name)), err))
		}
		switch info.Kind {
		case fsys.KindDirectory:
			if err := w.descend(name); err != nil {
				return nil, nil, err
			}
		case fsys.KindSymlink:
			target, err := w.follow(name, info)
			if err != nil {
				return nil, nil, err
			}
			if strings.HasPrefix(target, "/") {
				for len(w.steps) > 1 {
					w.pop()
				}
			}
			names = append(strings.Split(target, "/"), names...)
		default:
			return &location{bad: &BadParent{w.at(name), info.Kind}}, names, nil
		}
	}
	return nil, nil, nil
}

// descend enters a directory. It follows the rule of systemd-tmpfiles: below a directory of an unprivileged user,
// only directories of the same user are accepted, since that user could have put anything there.
func (w *walker) descend(name string) error {
	here := w.top()
	var dir fsys.ReadDir
	var err error
	if w.write != nil {
		dir, err = here.dir.(fsys.Dir).OpenWritable(name)
	} else {
		dir, err = here.dir.OpenDir(name)
	}
	if err != nil {
		return fault.Of(fmt.Errorf("%s: %w", printable(w.at(name)), err))
	}
	info, err := dir.Stat()
	if err != nil {
		dir.Close()
		return fault.Of(fmt.Errorf("%s: %w", printable(w.at(name)), err))
	}
	if !w.unchecked && !w.trusted(here.owner) && info.UID != here.owner {
		dir.Close()
		return fault.New(fault.UnsafePath,
			"%s belongs to user %d but is in a directory of user %d, who could replace it: give both to one owner",
			printable(w.at(name)), info.UID, here.owner)
	}
	w.add(info)
	w.steps = append(w.steps, w.enter(*here, dir, name, info))
	return nil
}

// follow returns the target of a symlink on the way. It follows only links of trusted users in directories of trusted
// users.
func (w *walker) follow(name string, info fsys.Info) (string, error) {
	if w.links++; w.links > maxLinks {
		return "", fault.New(fault.Invalid, "%s: more than %d symlinks in the path: %w", printable(w.at(name)), maxLinks, syscall.ELOOP)
	}
	if !w.unchecked && !(w.trusted(info.UID) && w.trusted(w.top().owner)) {
		owner := info.UID
		if w.trusted(owner) {
			owner = w.top().owner
		}
		return "", fault.New(fault.UnsafePath, "%s is a symlink that user %d could change: write the path that it resolves to",
			printable(w.at(name)), owner)
	}
	target, err := w.top().dir.Readlink(name)
	if err != nil {
		return "", fault.Of(fmt.Errorf("%s: %w", printable(w.at(name)), err))
	}
	if target == "" {
		return "", fault.New(fault.Invalid, "%s is a symlink with an empty target", printable(w.at(name)))
	}
	return target, nil
}

// Resolve returns the path with the symlinks of its parents resolved. The last element stays as it is, and so does a
// path that does not exist. Two resources with the same resolved path own the same file.
func (t Tree) Resolve(p string) (string, error) {
	p, err := cleanPath(p)
	if err != nil || p == "/" {
		return p, err
	}
	at, err := t.find(p, true)
	if err != nil {
		return "", err
	}
	defer at.close()
	if at.dir == nil {
		return p, nil
	}
	return path.Join(at.real, at.base), nil
}
