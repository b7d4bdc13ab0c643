package files

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// Stat describes what is at a path.
type Stat struct {
	Exists bool
	fsys.Info
	// Target is the target of a symlink.
	Target string
	// Private reports whether some user of the host may not read the content, the target or the names that are here, or
	// those that could be put here.
	Private bool
	// Empty reports whether a directory is empty; nil if the directory cannot be read.
	Empty *bool
	// MissingParent is the first ancestor that does not exist. BadParent is an ancestor that is not a directory. Each
	// explains why there is nothing at the path.
	MissingParent string
	BadParent     *BadParent
}

// Stat describes what is at a path. It does not follow a symlink there.
func (t Tree) Stat(p string) (Stat, error) { return t.stat(p, false, true) }

// stat finds out who may read what is there, and whether a directory is empty, only if access is set: that takes longer than the rest.
func (t Tree) stat(p string, unchecked, access bool) (Stat, error) {
	p, err := cleanPath(p)
	if err != nil {
		return Stat{}, err
	}
	if p == "/" {
		return t.statRoot()
	}
	at, err := t.find(p, unchecked)
	if err != nil {
		return Stat{}, err
	}
	defer at.close()
	if at.dir == nil {
		return Stat{MissingParent: at.missing, BadParent: at.bad}, nil
	}
	s := Stat{Exists: true}
	s.Info, err = at.dir.Lstat(at.base)
	if errors.Is(err, fs.ErrNotExist) {
		return Stat{Private: at.closed}, nil
	}
	if err == nil && s.Kind == fsys.KindSymlink {
		s.Target, err = at.dir.Readlink(at.base)
	}
	if err != nil {
		return Stat{}, fault.Of(fmt.Errorf("%s: %w", printable(p), err))
	}
	if err := t.Fence.CheckDir(p, s.Info); err != nil { // it may be mounted here
		return Stat{}, err
	}
	if !access {
		return s, nil
	}
	s.Private = at.isPrivate(s.Info)
	if s.Kind == fsys.KindDirectory {
		if dir, err := at.dir.OpenDir(at.base); err == nil {
			s.Empty = empty(dir)
			dir.Close()
		}
	}
	return s, nil
}

func (t Tree) statRoot() (Stat, error) {
	root, err := t.FS.Root()
	if err != nil {
		return Stat{}, fault.Of(fmt.Errorf("/: %w", err))
	}
	defer root.Close()
	info, err := root.Stat()
	if err != nil {
		return Stat{}, fault.Of(fmt.Errorf("/: %w", err))
	}
	return Stat{Exists: true, Info: info, Empty: empty(root)}, nil
}

// empty reports whether a directory is empty; nil if it cannot be read.
func empty(dir fsys.ReadDir) *bool {
	is, err := dir.Empty()
	if err != nil {
		return nil
	}
	return &is
}

// Exists reports whether something is at a path, as lstat(2) does. A dangling symlink exists. A path with a trailing
// slash exists only if it leads to a directory, even through a symlink. Exists does not check who owns the
// directories on the way.
func (t Tree) Exists(p string) (exists bool, kind string, err error) {
	if strings.HasSuffix(p, "/") {
		s, _, err := t.Follow(p)
		if err != nil || s.Kind != fsys.KindDirectory {
			return false, "", err
		}
		return true, s.Kind, nil
	}
	s, err := t.stat(p, true, false)
	return s.Exists, s.Kind, err
}

// Follow describes what a path leads to in the end, as stat(2) does, and returns the path without symlinks. A
// dangling link leads to nothing. Follow does not check who owns the directories on the way.
func (t Tree) Follow(p string) (s Stat, real string, err error) { return t.follow(p, true) }

// follow is Follow with the parameter access of stat.
func (t Tree) follow(p string, access bool) (s Stat, real string, err error) {
	if _, err := cleanPath(p); err != nil {
		return Stat{}, "", err
	}

	// Most paths have no symlink, and their directory is often open already.
	if resolved, err := t.Resolve(p); err == nil && resolved == p {
		s, err = t.stat(p, true, access)
		switch {
		case err != nil || s.Kind == fsys.KindSymlink || s.BadParent != nil:
		case s.Exists:
			return s, p, nil
		default:
			return Stat{MissingParent: cmp.Or(s.MissingParent, p)}, "", nil
		}
	}

	t.note(p)
	w := walker{Tree: t, unchecked: true}
	if err := w.begin(); err != nil {
		return Stat{}, "", fault.Of(err)
	}
	defer w.close()
	end, rest, err := w.walk(strings.Split(p, "/"))
	switch {
	case err != nil:
		return Stat{}, "", err
	case end == nil:
		real = path.Clean(w.at(""))
	case end.bad != nil && len(rest) == 0:
		real = end.bad.Path
	default:
		return Stat{MissingParent: end.missing, BadParent: end.bad}, "", nil
	}
	s, err = t.stat(real, true, access)
	return s, real, err
}

// StatUnchecked is like Stat, but does not check who owns the directories on the way, and leaves Private and Empty out. Use it only for
// questions that lead to no change.
func (t Tree) StatUnchecked(p string) (Stat, error) { return t.stat(p, true, false) }

// Names returns the first names in a directory, sorted, at most limit of them. more reports whether there are others.
func (t Tree) Names(p string, limit int) (names []string, more bool, err error) {
	return t.names(p, limit, false)
}

// NamesUnchecked is like Names, but does not check who owns the directories on the way. Use it only for questions that lead to no change.
func (t Tree) NamesUnchecked(p string, limit int) (names []string, more bool, err error) {
	return t.names(p, limit, true)
}

func (t Tree) names(p string, limit int, unchecked bool) (names []string, more bool, err error) {
	at, err := t.parentOf(p, unchecked)
	if err != nil {
		return nil, false, err
	}
	defer at.close()
	dir, err := at.dir.OpenDir(at.base)
	if err != nil {
		return nil, false, fault.Of(fmt.Errorf("%s: %w", printable(p), err))
	}
	defer dir.Close()
	names, err = dir.Names("", max(limit, limit+1)) // one more, unless that overflows
	if err != nil {
		return nil, false, fault.Of(fmt.Errorf("%s: %w", printable(p), err))
	}
	return names[:min(len(names), limit)], len(names) > limit, nil
}
