package confine

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// mountTemp makes a folder for the temporary files of the programs that a check runs. apt writes the text of a signed
// list into such a file, even when it only simulates.
//
// The folder is a tmpfs that is mounted nowhere. Only this process and the programs that it starts can reach it,
// under the returned path, and it disappears with them. Making it takes CAP_SYS_ADMIN.
func mountTemp() (fd int, path string, err error) {
	fs, err := unix.Fsopen("tmpfs", unix.FSOPEN_CLOEXEC)
	if err != nil {
		return -1, "", fmt.Errorf("fsopen: %w", err)
	}
	defer unix.Close(fs)
	for key, value := range map[string]string{"mode": "0700", "size": "64m"} {
		if err := unix.FsconfigSetString(fs, key, value); err != nil {
			return -1, "", fmt.Errorf("fsconfig %s: %w", key, err)
		}
	}
	if err := unix.FsconfigCreate(fs); err != nil {
		return -1, "", fmt.Errorf("fsconfig: %w", err)
	}
	// Without FSMOUNT_CLOEXEC: programs inherit it under the same number.
	fd, err = unix.Fsmount(fs, 0, unix.MOUNT_ATTR_NOSUID|unix.MOUNT_ATTR_NODEV|unix.MOUNT_ATTR_NOEXEC)
	if err != nil {
		return -1, "", fmt.Errorf("fsmount: %w", err)
	}
	return fd, fmt.Sprintf("/proc/self/fd/%d", fd), nil
}

// chooseTempDir returns the folder for temporary files and the folders that may be written. It prefers a folder in
// memory, then one below the first of the folders. If neither can be made, it returns the usual folder and makes it
// writable.
func chooseTempDir(folders []string) (dir string, more []string) {
	if _, path, err := mountTemp(); err == nil {
		return path, append(folders[:len(folders):len(folders)], path)
	}
	if len(folders) > 0 {
		dir := folders[0] + "/tmp"
		if err := os.Mkdir(dir, 0o700); err == nil || os.IsExist(err) {
			return dir, folders
		}
	}
	return os.TempDir(), append(folders[:len(folders):len(folders)], os.TempDir())
}
