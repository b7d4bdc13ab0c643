package adopt

import (
	"os"
	"syscall"
	"time"
)

// changed returns when the content, the name or the attributes of a file changed last. Nobody can set this time.
func changed(info os.FileInfo) time.Time {
	if s, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(s.Ctim.Unix())
	}
	return info.ModTime()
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
	size, err := syscall.Getxattr(name, "system.posix_acl_access", nil)
	return err == nil && size > 0
}
