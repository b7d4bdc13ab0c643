package changetest

import (
	"strings"

	"gyrum.ai/internal/system/fsys"
)

// diskFS is a model's file system in which one directory of / is that of the disk.
type diskFS struct {
	model fsys.FS
	top   string
	// writing is called before each write to a file on the disk. An error fails that write.
	writing func() error
}

// withDisk returns a file system that finds a path on the disk.
func withDisk(model fsys.FS, path string, writing func() error) diskFS {
	top, _, _ := strings.Cut(strings.TrimPrefix(path, "/"), "/")
	return diskFS{model: model, top: top, writing: writing}
}

func (f diskFS) Root() (fsys.ReadDir, error) { return f.WritableRoot() }

func (f diskFS) WritableRoot() (fsys.Dir, error) {
	model, err := f.model.WritableRoot()
	if err != nil {
		return nil, err
	}
	return diskRoot{Dir: model, top: f.top, writing: f.writing}, nil
}

// diskRoot is the root directory of a diskFS.
type diskRoot struct {
	fsys.Dir
	top     string
	writing func() error
}

// inRoot calls a method of the root directory that has a name.
func inRoot[T any](r diskRoot, name string, method func(fsys.Dir, string) (T, error)) (none T, err error) {
	if name != r.top {
		return method(r.Dir, name)
	}
	disk, err := fsys.System("/").WritableRoot()
	if err != nil {
		return none, err
	}
	defer disk.Close()
	return method(disk, name)
}

func (r diskRoot) Lstat(name string) (fsys.Info, error) {
	if name == r.top {
		return closed(inRoot(r, name, fsys.Dir.Lstat))
	}
	return r.Dir.Lstat(name)
}

func (r diskRoot) ACL(name string) ([]byte, error) { return inRoot(r, name, fsys.Dir.ACL) }

func (r diskRoot) OpenDir(name string) (fsys.ReadDir, error) {
	dir, err := inRoot(r, name, fsys.Dir.OpenDir)
	if err != nil || name != r.top {
		return dir, err
	}
	return topDir{dir}, nil
}

// topDir is a directory of the disk. It hides that others may write to one such as /tmp or /dev/shm, since gyrum reads no secret below such a one.
type topDir struct{ fsys.ReadDir }

func (d topDir) Stat() (fsys.Info, error) { return closed(d.ReadDir.Stat()) }

func (d topDir) Lstat(name string) (fsys.Info, error) { return closed(d.ReadDir.Lstat(name)) }

func (d topDir) OpenDir(name string) (fsys.ReadDir, error) {
	dir, err := d.ReadDir.OpenDir(name)
	if err != nil {
		return nil, err
	}
	return topDir{dir}, nil
}

func closed(info fsys.Info, err error) (fsys.Info, error) {
	if info.Kind == fsys.KindDirectory {
		info.Mode &^= 0o1022
	}
	return info, err
}

func (r diskRoot) OpenWritable(name string) (fsys.Dir, error) {
	dir, err := inRoot(r, name, fsys.Dir.OpenWritable)
	if err != nil || name != r.top {
		return dir, err
	}
	return fallibleDir{Dir: dir, writing: r.writing}, nil
}

// fallibleDir is a directory of the disk whose files, and those below it, are fallibleFiles.
type fallibleDir struct {
	fsys.Dir
	writing func() error
}

func (d fallibleDir) OpenWritable(name string) (fsys.Dir, error) {
	dir, err := d.Dir.OpenWritable(name)
	if err != nil {
		return nil, err
	}
	return fallibleDir{Dir: dir, writing: d.writing}, nil
}

func (d fallibleDir) Create(name string, mode uint32) (fsys.File, error) {
	return d.wrap(d.Dir.Create(name, mode))
}

func (d fallibleDir) OpenAppend(name string, mode uint32) (fsys.File, error) {
	return d.wrap(d.Dir.OpenAppend(name, mode))
}

func (d fallibleDir) wrap(file fsys.File, err error) (fsys.File, error) {
	if err != nil {
		return nil, err
	}
	return fallibleFile{File: file, writing: d.writing}, nil
}

type fallibleFile struct {
	fsys.File
	writing func() error
}

func (f fallibleFile) Write(content []byte) (int, error) {
	if err := f.writing(); err != nil {
		return 0, err
	}
	return f.File.Write(content)
}
