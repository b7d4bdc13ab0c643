package secrets

import "golang.org/x/sys/unix"

// isWritableMemory reports whether this user can create files in a directory that is on no disk.
func isWritableMemory(dir string) bool {
	var stat unix.Statfs_t
	err := unix.Statfs(dir, &stat)
	return err == nil && stat.Type == unix.TMPFS_MAGIC && unix.Access(dir, unix.W_OK) == nil
}
