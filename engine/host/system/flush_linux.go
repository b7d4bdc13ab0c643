package system

import (
	"os"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/format/mounttab"
)

// FlushFileSystems writes the cached data of all local file systems to their disks, and that of the file systems which hold the paths.
// Only an error of the latter counts, because a command must be able to repair another disk. It does not use sync(2), which hangs on a
// network file system whose server has gone. Such file systems write their data when a file is closed.
func (commands) FlushFileSystems(paths []string) error {
	flushed := map[uint64]bool{}
	for _, path := range paths {
		if err := flush(path, flushed); err != nil {
			return err
		}
	}
	types, err := os.ReadFile("/proc/filesystems")
	if err != nil {
		return nil // an image has no /proc, and no other mounts
	}
	mounts, _ := mounttab.Read(mounttab.Self) // a malformed line does not hide the others
	for _, mount := range mounts {
		if isOnDisk(mount.Type, string(types)) && !mount.Has("ro") {
			_ = flush(mount.Path, flushed)
		}
	}
	return nil
}

// isOnDisk reports whether a type of file system keeps its data on local devices. The kernel's list marks all others with nodev, and
// also ZFS, which opens its devices itself.
func isOnDisk(fstype, kernelList string) bool {
	return fstype == "zfs" || slices.Contains(strings.Split(kernelList, "\n"), "\t"+fstype)
}

// flush calls syncfs(2) for the file system of a directory, unless its device is in flushed. It skips a directory that it cannot open.
func flush(dir string, flushed map[uint64]bool) error {
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil
	}
	defer unix.Close(fd)

	var stat unix.Stat_t
	if err := unix.Fstat(fd, &stat); err != nil {
		return &os.PathError{Op: "stat", Path: dir, Err: err}
	}
	if flushed[stat.Dev] {
		return nil
	}
	flushed[stat.Dev] = true
	if err := unix.Syncfs(fd); err != nil {
		return &os.PathError{Op: "syncfs", Path: dir, Err: err}
	}
	return nil
}
