package fsys

import (
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sys/unix"
)

// tellsErrors are the file systems on which syncfs(2) reports a failed write. An overlay, for example, does not see the errors
// of the file system below it.
var tellsErrors = []int64{unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, unix.TMPFS_MAGIC}

// reliableSyncfs reports whether the kernel has syncfs(2) return errors of earlier writes, as Linux does since version 5.8.
var reliableSyncfs = sync.OnceValue(func() bool {
	var name unix.Utsname
	if unix.Uname(&name) != nil {
		return false
	}
	var major, minor int
	_, err := fmt.Sscanf(unix.ByteSliceToString(name.Release[:]), "%d.%d", &major, &minor)
	return err == nil && (major > 5 || major == 5 && minor >= 8)
})

func (d *dir) SyncsAll() bool {
	var fs unix.Statfs_t
	return !d.pathOnly && reliableSyncfs() && unix.Fstatfs(d.fd, &fs) == nil && slices.Contains(tellsErrors, int64(fs.Type))
}

func (d *dir) SyncAll() error { return call("syncfs", func() error { return unix.Syncfs(d.fd) }) }
