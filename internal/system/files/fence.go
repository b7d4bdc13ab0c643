package files

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
)

// Fence keeps resources out of gyrum's own folders, by whatever links or mounts a path leads there. A Tree checks it
// where it really opens a path.
type Fence struct {
	folders []string // as gyrum's configuration names them
	places  []place
	inodes  map[[2]uint64]string
}

// place is where one of the folders really is, without symlinks.
type place struct{ real, folder string }

// NewFence returns a fence around gyrum's usual folders and those of this run.
func (t Tree) NewFence(others ...string) *Fence {
	f := &Fence{folders: ReservedFolders(others...), inodes: map[[2]uint64]string{}}
	for _, folder := range f.folders {
		f.places = append(f.places, place{folder, folder})
		if real, err := t.Resolve(folder); err == nil { // the folder may itself be a symlink
			f.places = append(f.places, place{real, folder})
		}
		if s, real, err := t.Follow(folder); err == nil && s.Exists {
			f.places = append(f.places, place{real, folder})
			f.inodes[[2]uint64{s.Dev, s.Ino}] = folder
			t.fenceBelow(f, folder, real)
		}
	}
	return f
}

// fenceBelow adds the folders in one of gyrum's folders, since they can be mounted elsewhere without it.
func (t Tree) fenceBelow(f *Fence, folder, real string) {
	at, err := t.parentOf(real, true)
	if err != nil {
		return
	}
	defer at.close()
	dir, err := at.dir.OpenDir(at.base)
	if err != nil {
		return
	}
	defer dir.Close()
	names, _ := dir.Names("", 100) // a user who cannot list the folder cannot use what is in it either
	for _, name := range names {
		if info, err := dir.Lstat(name); err == nil && info.Kind == fsys.KindDirectory {
			f.inodes[[2]uint64{info.Dev, info.Ino}] = path.Join(folder, name)
		}
	}
}

// nameOf returns the configured name of the folder that an inode is, or "" for any other inode.
func (f *Fence) nameOf(info fsys.Info) string {
	if f == nil {
		return ""
	}
	return f.inodes[[2]uint64{info.Dev, info.Ino}]
}

// check returns an error if a path lies in one of the folders. real is the path without symlinks. own is its name below
// one of the folders if the way to it leads through that folder's inode, and "" otherwise.
func (f *Fence) check(p, real, own string) error {
	if f == nil {
		return nil
	}
	for _, at := range f.places {
		if rest, in := strings.CutPrefix(real, at.real); own == "" && in && (rest == "" || rest[0] == '/') {
			own = at.folder + rest
		}
	}
	if folder := ReservedBy(own, f.folders); folder != "" {
		return &fault.Error{Code: fault.UnsafePath, Cause: errFenced, Text: fmt.Sprintf(
			"%s resolves into gyrum's own directory %s, where no resource may manage anything: choose a path outside", printable(p), folder)}
	}
	return nil
}

// errFenced is the cause of the errors of check.
var errFenced = errors.New("this is gyrum's own directory")

// CheckFence returns an error if a path leads over the fence, also through a symlink in its last step. It is for paths that
// are not opened here, such as a home folder.
func (t Tree) CheckFence(p string) error {
	_, _, follow := t.Follow(p)
	_, resolve := t.Resolve(p)
	for _, err := range []error{follow, resolve} {
		if errors.Is(err, errFenced) {
			return err
		}
	}
	return nil
}

// checkLocation checks a path whose parent was found.
func (f *Fence) checkLocation(p string, at *location) error {
	switch {
	case f == nil || at.bad != nil:
		return nil
	case at.missing != "":
		return f.check(p, at.missing, "")
	case at.own != "":
		return f.check(p, "", path.Join(at.own, at.base))
	}
	return f.check(p, path.Join(at.real, at.base), "")
}
