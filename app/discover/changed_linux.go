package discover

import (
	"errors"
	"os"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/system/fsys"
)

// changed returns when the content, the name or the attributes of a file changed last. Nobody can set this time.
var changed = func(info os.FileInfo) time.Time {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(s.Ctim.Unix())
	}
	return info.ModTime()
}

// directoryCreated returns when a directory was created, or zero if it is none or that is unknown.
func directoryCreated(name string) time.Time {
	var s unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, name, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_TYPE|unix.STATX_BTIME, &s)
	if err != nil || s.Mask&unix.STATX_BTIME == 0 || s.Mode&unix.S_IFMT != unix.S_IFDIR {
		return time.Time{}
	}
	return time.Unix(s.Btime.Sec, int64(s.Btime.Nsec))
}

// ownerOf returns the numbers of a file's user and group.
var ownerOf = func(info os.FileInfo) (uid, gid uint32) {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return s.Uid, s.Gid
	}
	return 0, 0
}

// hasACL reports whether a file has an access ACL. The group's bits of its mode are then the ACL's mask.
func hasACL(name string) bool {
	acl, _ := accessACL(name)
	return acl != nil
}

// accessACL returns the access ACL of a file, or nil if it has none.
func accessACL(name string) ([]byte, error) {
	size, err := syscall.Getxattr(name, fsys.ACLName, nil)
	if errors.Is(err, syscall.ENODATA) || errors.Is(err, syscall.ENOTSUP) {
		return nil, nil
	}
	if err != nil || size == 0 {
		return nil, err
	}

	acl := make([]byte, size)
	_, err = syscall.Getxattr(name, fsys.ACLName, acl)
	return acl, err
}
