package rootcopy

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// MountTree is like Mount for a root file system that is assembled from directories and files of the machine. sources has them by their
// paths in the copy, and must include /.
func MountTree(scratch, size string, sources map[string]string) (*Copy, error) {
	return mountAll(scratch, size, func(c *Copy) (mounts []mount, err error) {
		for _, at := range slices.Sorted(maps.Keys(sources)) {
			f, err := os.OpenFile(sources[at], unix.O_PATH, 0)
			if err != nil {
				return nil, err
			}
			c.open = append(c.open, f)
			info, err := f.Stat()
			if err != nil {
				return nil, err
			}
			mounts = append(mounts, mount{at: at, dir: info.IsDir(), real: "/proc/self/fd/" + strconv.Itoa(int(f.Fd())), create: at != "/"})
		}
		return mounts, nil
	})
}

// createMountPoint follows no symlink that leads out of the copy.
func (c *Copy) createMountPoint(m mount) error {
	root, err := os.OpenRoot(c.Root)
	if err != nil {
		return err
	}
	defer root.Close()
	name := m.at[1:]
	if _, err := root.Lstat(name); err == nil {
		return fmt.Errorf("the root file system has %s already", m.at)
	}
	if m.dir {
		return root.MkdirAll(name, 0o755)
	}
	return errors.Join(root.MkdirAll(path.Dir(name), 0o755), root.WriteFile(name, nil, 0o600))
}
