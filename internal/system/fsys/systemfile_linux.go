package fsys

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// node is an O_PATH descriptor. It changes the inode by its name in /proc, as glibc's fchmodat does, because Linux
// before 6.6 has no system call that takes such a descriptor.
type node int

func (n node) proc() string { return "/proc/self/fd/" + strconv.Itoa(int(n)) }

// viaProc distinguishes a missing /proc from a missing file.
func (n node) viaProc(name string, f func() error) error {
	err := call(name, f)
	if errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("%s needs /proc to be mounted: %w", name, unix.EIO)
	}
	return err
}

func (n node) Stat() (Info, error) { return statFD(int(n)) }

func (n node) Chmod(mode uint32) error {
	return n.viaProc("chmod", func() error { return unix.Chmod(n.proc(), mode&0o7777) })
}

func (n node) Chown(uid, gid uint32) error {
	return call("chown", func() error {
		return unix.Fchownat(int(n), "", int(uid), int(gid), unix.AT_EMPTY_PATH|unix.AT_SYMLINK_NOFOLLOW)
	})
}

// Sync opens the inode again, since fsync(2) takes no O_PATH descriptor. A user other than root may own an inode
// without being allowed to read it. Then Sync does nothing, and the kernel writes the change in its own time.
func (n node) Sync() error {
	fd := -1
	err := n.viaProc("open", func() (err error) {
		fd, err = unix.Open(n.proc(), unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
		return err
	})
	if errors.Is(err, unix.EACCES) {
		return nil
	}
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	return call("fsync", func() error { return unix.Fsync(fd) })
}

func (n node) Attributes() (map[string][]byte, error) {
	var names []string
	err := n.viaProc("listxattr", func() (err error) {
		names, err = listAttributes(func(buf []byte) (int, error) { return unix.Listxattr(n.proc(), buf) })
		return err
	})
	if err != nil {
		return nil, err
	}
	attrs := map[string][]byte{}
	for _, name := range names {
		value, err := grow("getxattr", func(buf []byte) (int, error) { return unix.Getxattr(n.proc(), name, buf) })
		if errors.Is(err, unix.ENODATA) {
			continue // removed since it was listed
		}
		if err != nil {
			return nil, fmt.Errorf("attribute %s: %w", name, err)
		}
		attrs[name] = value
	}
	return attrs, nil
}

func (n node) RemoveACLs() error {
	for _, name := range []string{ACLName, DefaultACLName} {
		err := n.viaProc("removexattr", func() error { return unix.Removexattr(n.proc(), name) })
		if err != nil && !errors.Is(err, unix.ENODATA) && !errors.Is(err, unix.ENOTSUP) {
			return fmt.Errorf("attribute %s: %w", name, err)
		}
	}
	return nil
}

func (n node) Close() error { return unix.Close(int(n)) }

func (d *dir) ACL(name string) ([]byte, error) {
	if name == "" && !d.pathOnly {
		return readACL(func(buf []byte) (int, error) { return unix.Fgetxattr(d.fd, ACLName, buf) })
	}
	p := node(d.fd).proc()
	if name != "" {
		if err := checkName(name); err != nil {
			return nil, err
		}
		p += "/" + name
		return readACL(func(buf []byte) (int, error) { return unix.Lgetxattr(p, ACLName, buf) })
	}
	return readACL(func(buf []byte) (int, error) { return unix.Getxattr(p, ACLName, buf) })
}

func (f *file) Opened() Info { return f.opened }

func (f *file) Stat() (Info, error) { return statFD(f.fd) }

func (f *file) ACL() ([]byte, error) {
	return readACL(func(buf []byte) (int, error) { return unix.Fgetxattr(f.fd, ACLName, buf) })
}

// readACL returns nil if the inode has no ACL, or if its file system has none.
func readACL(get func(buf []byte) (int, error)) ([]byte, error) {
	if _, err := get(nil); errors.Is(err, unix.ENODATA) || errors.Is(err, unix.ENOTSUP) { // as most often
		return nil, nil
	}
	acl, err := grow("read the ACL", get)
	if errors.Is(err, unix.ENODATA) { // removed in the meantime
		return nil, nil
	}
	return acl, err
}

func listAttributes(list func(buf []byte) (int, error)) ([]string, error) {
	raw, err := grow("listxattr", list)
	if errors.Is(err, unix.ENOTSUP) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return strings.FieldsFunc(string(raw), func(r rune) bool { return r == 0 }), nil
}

// grow calls f with larger and larger buffers until the value fits. The value may grow between two calls.
func grow(name string, f func(buf []byte) (int, error)) ([]byte, error) {
	for size := 256; ; size *= 4 {
		buf := make([]byte, size)
		n, err := callFor(name, func() (int, error) { return f(buf) })
		if err == nil {
			return buf[:n], nil
		}
		if !errors.Is(err, unix.ERANGE) || size > 1<<20 {
			return nil, err
		}
	}
}

// file is an open regular file.
type file struct {
	fd int
	// opened describes the file as it was when it was opened.
	opened Info
	// made is set as long as opened also has the present mode and owner, because this process has just created the file.
	made bool
}

func (f *file) Read(p []byte) (int, error) {
	n, err := callFor("read", func() (int, error) { return unix.Read(f.fd, p) })
	if err != nil {
		return 0, err
	}
	if n == 0 && len(p) > 0 {
		return 0, io.EOF
	}
	return n, nil
}

func (f *file) Write(p []byte) (int, error) {
	written := 0
	for written < len(p) {
		err := call("write", func() error {
			n, err := unix.Write(f.fd, p[written:])
			written += max(n, 0)
			return err
		})
		if err != nil {
			return written, err
		}
	}
	return written, nil
}

func (f *file) Chmod(mode uint32) error {
	if f.made && f.opened.Mode == mode {
		return nil
	}
	f.made = false
	return call("chmod", func() error { return unix.Fchmod(f.fd, mode&0o7777) })
}

func (f *file) Chown(uid, gid uint32) error {
	if f.made && f.opened.UID == uid && f.opened.GID == gid {
		return nil
	}
	f.made = false
	return call("chown", func() error { return unix.Fchown(f.fd, int(uid), int(gid)) })
}

func (f *file) SetAttributes(attrs map[string][]byte) error {
	present, err := listAttributes(func(buf []byte) (int, error) { return unix.Flistxattr(f.fd, buf) })
	if err != nil {
		return err
	}
	f.made = f.made && len(present)+len(attrs) == 0 // an ACL changes the mode
	for _, name := range present {
		if _, keep := attrs[name]; keep || strings.HasPrefix(name, "security.") {
			continue
		}
		if err := call("removexattr", func() error { return unix.Fremovexattr(f.fd, name) }); err != nil {
			return fmt.Errorf("attribute %s: %w", name, err)
		}
	}
	for name, value := range attrs {
		if err := call("setxattr", func() error { return unix.Fsetxattr(f.fd, name, value, 0) }); err != nil {
			return fmt.Errorf("attribute %s: %w", name, err)
		}
	}
	return nil
}

func (f *file) Allocate(size int64) error {
	err := call("fallocate", func() error { return unix.Fallocate(f.fd, 0, 0, size) })
	if errors.Is(err, unix.ENOTSUP) || errors.Is(err, unix.ENOSYS) {
		_, err = f.Write(make([]byte, size))
	}
	return err
}

func (f *file) Sync() error { return call("fsync", func() error { return unix.Fsync(f.fd) }) }

// Close does not try again after EINTR: Linux has released the descriptor by then, and another file may have its
// number.
func (f *file) Close() error {
	if err := unix.Close(f.fd); err != nil && !errors.Is(err, unix.EINTR) {
		return fmt.Errorf("close: %w", err)
	}
	return nil
}
