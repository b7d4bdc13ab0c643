package own

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/tool"
)

// maxLinks is how many symlinks a path may have. The kernel has the same limit (path_resolution(7)).
const maxLinks = 40

// sticky is the mode bit of folders such as /tmp, in which users cannot move or replace the files of other users.
const sticky = 0o1000

// Places is a file system that is asked by path. The parents of each path that Resolve asks for contain no symlinks.
type Places interface {
	Lstat(path string) (fsys.Info, error)
	Readlink(path string) (string, error)
}

// Trust lists the users besides root who may have made a path. Nil trusts everybody: use it only for reading what decides
// nothing.
type Trust []uint32

// Gyrum trusts root and the user that the program runs as.
func Gyrum() Trust { return Trust{uint32(os.Geteuid())} }

func (t Trust) trusts(uid uint32) bool { return t == nil || uid == 0 || slices.Contains(t, uid) }

// Resolve returns the path without symlinks. It fails if a user who is not trusted owns something on the way or at its end, or
// could have replaced it. Elements that do not exist stay as they are. The caller checks who can write to what is at the end.
func (t Trust) Resolve(at Places, p string) (string, error) {
	if !path.IsAbs(p) {
		return "", fmt.Errorf("%q is not an absolute path: give one that begins with /", p)
	}
	if on, isTree := at.(tree); isTree {
		walk := &cursor{system: on.system}
		defer walk.close()
		at = walk
	}
	done, left := "/", steps(path.Clean(p))
	info, err := at.Lstat(done)
	for links := 0; err == nil; {
		if len(left) == 0 {
			return done, nil
		}
		if err := t.checkFolder(done, info); err != nil {
			return "", err
		}
		next := path.Join(done, left[0]) // only the target of a symlink contains .., and done has no symlinks
		left = left[1:]
		info, err = at.Lstat(next)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return path.Join(append([]string{next}, left...)...), nil
		case err != nil:
		case !t.trusts(info.UID):
			return "", fmt.Errorf("the %s %s belongs to uid %d, who could change it: change its owner, or use a directory that you own", info.Kind, next, info.UID)
		case info.Kind == fsys.KindSymlink:
			if links++; links > maxLinks {
				return "", fmt.Errorf("%s: too many symlinks in the path", next)
			}
			var target string
			if target, err = at.Readlink(next); err != nil {
				return "", fmt.Errorf("%s: %w", next, err)
			}
			if path.IsAbs(target) {
				done = "/"
			}
			left = append(steps(target), left...)
			info, err = at.Lstat(done)
		case info.Kind != fsys.KindDirectory && len(left) > 0:
			return "", fmt.Errorf("%s is not a directory: %w", next, syscall.ENOTDIR)
		case info.Kind != fsys.KindDirectory:
			return next, nil
		default:
			done = next
		}
	}
	return "", fmt.Errorf("%s: %w", p, err)
}

// checkFolder rejects a folder whose entries other users could replace.
func (t Trust) checkFolder(p string, info fsys.Info) error {
	if info.Mode&sticky != 0 {
		return nil
	}
	return t.CheckMode(p, info)
}

// CheckMode rejects a file or folder that other users can write to. An ordinary user may work with the private group that has
// the user's own number.
func (t Trust) CheckMode(p string, info fsys.Info) error {
	open := info.Mode & 0o022
	if self := uint32(os.Geteuid()); self != 0 && info.GID == self {
		open &^= 0o020
	}
	if t == nil || open == 0 {
		return nil
	}
	return fmt.Errorf("%s can be written by others (mode %04o): chmod go-w %s, or use another place",
		p, info.Mode, tool.ShellQuote(p))
}

// Folder resolves the path of a folder of this machine, in which other users can replace nothing of this user.
func (t Trust) Folder(p string) (string, error) {
	real, err := t.Resolve(Kernel, p)
	if err != nil {
		return "", err
	}
	info, err := Kernel.Lstat(real)
	switch {
	case err != nil:
		return "", fmt.Errorf("%s: %w", p, err)
	case info.Kind != fsys.KindDirectory:
		return "", fmt.Errorf("%s is not a directory", p)
	}
	return real, t.checkFolder(real, info)
}

// MakeFolder is Folder, but creates missing folders with mode 0700.
func (t Trust) MakeFolder(p string) (string, error) {
	real, err := t.Resolve(Kernel, p)
	if err != nil {
		return "", err
	}
	if _, err := os.Lstat(real); errors.Is(err, fs.ErrNotExist) {
		if _, err := t.MakeFolder(path.Dir(real)); err != nil {
			return "", err
		}
		if err := os.Mkdir(real, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return "", err
		}
	}
	return t.Folder(real) // in /tmp, somebody else could have been faster
}

func steps(p string) []string { return strings.FieldsFunc(p, func(r rune) bool { return r == '/' }) }

// Kernel is the file system of this machine.
var Kernel Places = kernel{}

type kernel struct{}

func (kernel) Lstat(p string) (fsys.Info, error) {
	info, err := os.Lstat(p)
	if err != nil {
		return fsys.Info{}, errors.Unwrap(err)
	}
	return Info(info), nil
}

func (kernel) Readlink(p string) (string, error) { return os.Readlink(p) }

// Info returns the fields that this package needs. The other ones are not the same on every system.
func Info(info fs.FileInfo) fsys.Info {
	st := info.Sys().(*syscall.Stat_t)
	kind := fsys.KindFIFO // or another special file: nothing that gyrum keeps
	switch info.Mode().Type() {
	case 0:
		kind = fsys.KindFile
	case fs.ModeDir:
		kind = fsys.KindDirectory
	case fs.ModeSymlink:
		kind = fsys.KindSymlink
	}
	return fsys.Info{Kind: kind, Mode: uint32(st.Mode) & 0o7777, UID: st.Uid, GID: st.Gid, Size: info.Size()}
}
