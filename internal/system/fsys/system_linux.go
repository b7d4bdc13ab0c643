package fsys

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// System returns the kernel's file system below a folder; "/" is the whole machine. Callers resolve symlinks
// themselves, so an absolute symlink also stays below that folder.
func System(root string) FS { return system(root) }

type system string

func (s system) Root() (ReadDir, error) { return s.open() }

func (s system) WritableRoot() (Dir, error) { return s.open() }

func (s system) open() (*dir, error) {
	return openDir(unix.AT_FDCWD, string(s), 0)
}

// call adds the name of the system call to its errno; callers add the path. After EINTR it tries again.
func call(name string, f func() error) error {
	_, err := callFor(name, func() (struct{}, error) { return struct{}{}, f() })
	return err
}

// callFor is call for a system call with a result.
func callFor[T any](name string, f func() (T, error)) (T, error) {
	for {
		result, err := f()
		switch {
		case err == nil:
			return result, nil
		case !errors.Is(err, syscall.EINTR):
			return result, os.NewSyscallError(name, err)
		}
	}
}

// callOn is call for a system call about names in a directory. It rejects names that could lead elsewhere.
func callOn(what string, f func() error, names ...string) error {
	for _, name := range names {
		if err := checkName(name); err != nil {
			return err
		}
	}
	return call(what, f)
}

// openat opens a file or directory, and closes it when a program is executed.
func openat(what string, at int, name string, flags int, mode uint32) (int, error) {
	return callFor(what, func() (int, error) { return unix.Openat(at, name, flags|unix.O_CLOEXEC, mode) })
}

type dir struct {
	fd int
	// pathOnly is set if the directory may be passed through but not read.
	pathOnly bool
}

// openDir opens a directory. If it may be passed through but not read, openDir opens it with O_PATH.
func openDir(at int, name string, flags int) (*dir, error) {
	flags |= unix.O_DIRECTORY
	fd, err := openat("open directory", at, name, unix.O_RDONLY|unix.O_NONBLOCK|flags, 0)
	pathOnly := errors.Is(err, unix.EACCES)
	if pathOnly {
		fd, err = openat("open directory", at, name, unix.O_PATH|flags, 0)
	}
	if err != nil {
		return nil, err
	}
	return &dir{fd, pathOnly}, nil
}

func checkName(name string) error {
	if !ValidName(name) {
		return fmt.Errorf("%q is not a valid file name: %w", name, unix.EINVAL)
	}
	return nil
}

func infoOf(st *unix.Stat_t) Info {
	return Info{
		Kind: kindOf(st.Mode), Mode: st.Mode & 0o7777, UID: st.Uid, GID: st.Gid, Size: st.Size,
		Dev: uint64(st.Dev), Ino: st.Ino, Nlink: uint64(st.Nlink),
		MTime: st.Mtim.Nano(), CTime: st.Ctim.Nano(),
	}
}

func kindOf(mode uint32) string {
	switch mode & unix.S_IFMT {
	case unix.S_IFREG:
		return KindFile
	case unix.S_IFDIR:
		return KindDirectory
	case unix.S_IFLNK:
		return KindSymlink
	case unix.S_IFIFO:
		return KindFIFO
	case unix.S_IFSOCK:
		return KindSocket
	case unix.S_IFBLK:
		return KindBlock
	}
	return KindChar
}

func statFD(fd int) (Info, error) {
	var st unix.Stat_t
	err := call("stat", func() error { return unix.Fstat(fd, &st) })
	return infoOf(&st), err
}

func (d *dir) Stat() (Info, error) { return statFD(d.fd) }

func (d *dir) Lstat(name string) (Info, error) {
	var st unix.Stat_t
	err := callOn("stat", func() error { return unix.Fstatat(d.fd, name, &st, unix.AT_SYMLINK_NOFOLLOW) }, name)
	return infoOf(&st), err
}

func (d *dir) Readlink(name string) (string, error) {
	buf := make([]byte, unix.PathMax+1)
	n := 0
	err := callOn("readlink", func() (err error) {
		n, err = unix.Readlinkat(d.fd, name, buf)
		return err
	}, name)
	return string(buf[:max(n, 0)]), err
}

func (d *dir) OpenDir(name string) (ReadDir, error) { return d.child(name) }

func (d *dir) OpenWritable(name string) (Dir, error) { return d.child(name) }

func (d *dir) child(name string) (*dir, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	return openDir(d.fd, name, unix.O_NOFOLLOW)
}

func (d *dir) Open(name string) (OpenFile, error) {
	// This first check keeps devices from being opened at all. openFile checks again, in case the name was swapped in
	// between.
	info, err := d.Lstat(name)
	if err != nil {
		return nil, err
	}
	if info.Kind != KindFile {
		return nil, fmt.Errorf("open: a %s is not a regular file: %w", info.Kind, unix.EINVAL)
	}
	f, err := d.openFile(name, unix.O_RDONLY, 0)
	if err != nil {
		return nil, err
	}
	return f, nil
}

// openFile opens a regular file with openat(2) and adds the flags that every open here needs.
func (d *dir) openFile(name string, flags int, mode uint32) (*file, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	fd, err := openat("open", d.fd, name, flags|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_NOCTTY, mode)
	if err != nil {
		return nil, err
	}
	info, err := statFD(fd)
	if err == nil && info.Kind != KindFile {
		err = fmt.Errorf("open: a %s is not a regular file: %w", info.Kind, unix.EINVAL)
	}
	if err != nil {
		unix.Close(fd)
		return nil, err
	}
	return &file{fd: fd, opened: info}, nil
}

// namesAtOnce is how many names are read from a directory at once.
const namesAtOnce = 1 << 10

func (d *dir) Names(prefix string, limit int) ([]string, error) {
	f, err := d.reopen()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var first []string
	for {
		names, err := f.Readdirnames(namesAtOnce)
		for _, name := range names {
			if strings.HasPrefix(name, prefix) {
				first = append(first, name)
			}
		}
		if len(first)-namesAtOnce > limit || err != nil {
			slices.Sort(first)
			first = slices.Delete(first, min(len(first), limit), len(first))
		}
		if err != nil {
			if !errors.Is(err, io.EOF) {
				return nil, fmt.Errorf("read directory: %w", err)
			}
			return first, nil
		}
	}
}

func (d *dir) Empty() (bool, error) {
	f, err := d.reopen()
	if err != nil {
		return false, err
	}
	defer f.Close()
	names, err := f.Readdirnames(1)
	if err != nil && !errors.Is(err, io.EOF) {
		return false, fmt.Errorf("read directory: %w", err)
	}
	return len(names) == 0, nil
}

func (d *dir) Mounted(name string) (bool, error) {
	var st unix.Statx_t
	err := callOn("statx", func() error { return unix.Statx(d.fd, name, unix.AT_SYMLINK_NOFOLLOW|unix.AT_NO_AUTOMOUNT, 0, &st) }, name)
	return st.Attributes&unix.STATX_ATTR_MOUNT_ROOT != 0, err
}

// reopen opens the directory a second time, so that each reader has its own position.
func (d *dir) reopen() (*os.File, error) {
	fd, err := openat("open directory", d.fd, ".", unix.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), "."), nil
}

func (d *dir) Close() error { return unix.Close(d.fd) }

func (d *dir) Create(name string, mode uint32) (File, error) {
	f, err := d.openFile(name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL, mode&0o777)
	if err != nil {
		return nil, err
	}
	f.made = true
	if err := f.Chmod(mode); err != nil {
		return nil, errors.Join(err, f.Close(), d.Unlink(name))
	}
	return f, nil
}

func (d *dir) OpenAppend(name string, mode uint32) (File, error) {
	f, err := d.Create(name, mode)
	if !errors.Is(err, fs.ErrExist) {
		return f, err
	}
	old, err := d.openFile(name, unix.O_WRONLY|unix.O_APPEND, 0)
	if err != nil {
		return nil, err
	}
	return old, nil
}

func (d *dir) Mkdir(name string, mode uint32) error {
	err := callOn("mkdir", func() error { return unix.Mkdirat(d.fd, name, mode&0o700) }, name)
	if err != nil {
		return err
	}
	// The umask removed bits, and a set-group-id parent or a default ACL added some.
	n, err := d.Pin(name)
	if err == nil {
		err = errors.Join(n.Chmod(mode), n.Close())
	}
	if err != nil {
		return errors.Join(err, d.Rmdir(name))
	}
	return nil
}

// pin opens the inode behind a name, even if it is a symlink.
func (d *dir) pin(name string) (node, Info, error) {
	if err := checkName(name); err != nil {
		return -1, Info{}, err
	}
	fd, err := openat("open", d.fd, name, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return -1, Info{}, err
	}
	info, err := statFD(fd)
	if err != nil {
		unix.Close(fd)
	}
	return node(fd), info, err
}

func (d *dir) Pin(name string) (Node, error) {
	n, info, err := d.pin(name)
	if err != nil {
		return nil, err
	}
	if info.Kind == KindSymlink {
		n.Close()
		return nil, fmt.Errorf("open: a symlink is not followed: %w", unix.ELOOP)
	}
	return n, nil
}

func (d *dir) Symlink(target, name string) error {
	return callOn("symlink", func() error { return unix.Symlinkat(target, d.fd, name) }, name)
}

func (d *dir) ChownLink(name string, uid, gid uint32) error {
	// The checked inode is the one that changes, even if the name was given to another one meanwhile.
	n, info, err := d.pin(name)
	if err != nil {
		return err
	}
	defer n.Close()
	if info.Kind != KindSymlink {
		return fmt.Errorf("chown: not a symlink: %w", unix.EINVAL)
	}
	return n.Chown(uid, gid)
}

func (d *dir) Rename(from, to string) error {
	return callOn("rename", func() error { return unix.Renameat(d.fd, from, d.fd, to) }, from, to)
}

// Link gives a file a second name in the directory. It follows no symlink.
func (d *dir) Link(from, to string) error {
	return callOn("link", func() error { return unix.Linkat(d.fd, from, d.fd, to, 0) }, from, to)
}

func (d *dir) Unlink(name string) error {
	return callOn("unlink", func() error { return unix.Unlinkat(d.fd, name, 0) }, name)
}

func (d *dir) Rmdir(name string) error {
	return callOn("rmdir", func() error { return unix.Unlinkat(d.fd, name, unix.AT_REMOVEDIR) }, name)
}

func (d *dir) Sync() error {
	fd := d.fd
	if d.pathOnly {
		var err error
		if fd, err = openat("open directory", d.fd, ".", unix.O_RDONLY|unix.O_DIRECTORY, 0); err != nil {
			return err
		}
		defer unix.Close(fd)
	}
	err := call("fsync directory", func() error { return unix.Fsync(fd) })
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOTSUP) {
		return nil // some file systems, such as some network ones, cannot sync a directory
	}
	return err
}
