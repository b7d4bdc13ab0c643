// Package rootcopy mounts a copy of this machine's file systems. The copy shares the machine's data and keeps all
// changes in memory, so that a program can work on it without changing the machine.
//
//	unix.Unshare(unix.CLONE_NEWNS)
//	c, err := rootcopy.Mount("/tmp")
//	os.WriteFile(c.Root+"/etc/motd", text, 0o644) // changes the copy only
//
// The caller must have a mount namespace of its own, so that nobody else sees the mounts.
package rootcopy

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/util/subpath"
)

// Copy is a mounted copy.
type Copy struct {
	// Root is the folder of the copy.
	Root string
	// Layers are the changes in each file system: a folder with the changed files, by the place of the file system.
	Layers map[string]string

	scratch string
	open    []*os.File
}

// mount is one file system of the machine.
type mount struct {
	id   uint64
	at   string
	kind string
	dir  bool
	// real is a path to it that later mounts cannot hide.
	real string
	// create is set if the copy has no mount point for it yet.
	create bool
}

// Mount mounts a copy below the folder scratch, which every host must have. In this mount namespace, the memory for the
// changes hides what the folder contains. size limits that memory, as a mount option of tmpfs such as size=256m.
func Mount(scratch, size string) (*Copy, error) { return mountAll(scratch, size, (*Copy).openMounts) }

func mountAll(scratch, size string, open func(*Copy) ([]mount, error)) (*Copy, error) {
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return nil, fmt.Errorf("make mounts private: %w", err)
	}
	c := &Copy{Root: scratch + "/root", Layers: map[string]string{}, scratch: scratch}
	mounts, err := open(c)
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	if err := unix.Mount("tmpfs", scratch, "tmpfs", unix.MS_NODEV, size+",mode=0755"); err != nil {
		return nil, errors.Join(fmt.Errorf("mount tmpfs on %s: %w", scratch, err), c.Close())
	}
	if err := os.Mkdir(c.Root, 0o755); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	for i, m := range mounts {
		if err := c.add(m, i); err != nil {
			return nil, errors.Join(fmt.Errorf("copy of %s: %w", m.at, err), c.Close())
		}
	}
	return c, nil
}

// Close closes the descriptors that lead to the machine's real files. The copy stays mounted.
func (c *Copy) Close() error {
	var errs []error
	for _, f := range c.open {
		errs = append(errs, f.Close())
	}
	c.open = nil
	return errors.Join(errs...)
}

// openMounts returns the machine's file systems that hold files, parents first, and keeps them open.
func (c *Copy) openMounts() ([]mount, error) {
	table, err := mounttab.Read(mounttab.Self)
	if err != nil {
		return nil, err
	}
	var mounts []mount
	for _, m := range table {
		mounts = append(mounts, mount{id: m.ID, at: m.Path, kind: m.Type})
	}
	kernel := []string{"/proc", "/sys", "/dev"}
	for _, m := range mounts {
		if m.kind == "proc" || m.kind == "sysfs" { // also those of a chroot
			kernel = append(kernel, m.at)
		}
	}
	mounts = slices.DeleteFunc(mounts, func(m mount) bool { return m.ofKernel(kernel) })
	slices.SortStableFunc(mounts, func(a, b mount) int { return strings.Compare(a.at, b.at) })
	var visible []mount
	for _, m := range mounts {
		fd, err := unix.Open(m.at, unix.O_PATH|unix.O_CLOEXEC|unix.O_NOFOLLOW, 0)
		if err != nil {
			continue // another mount hides it
		}
		c.open = append(c.open, os.NewFile(uintptr(fd), m.at))
		var st unix.Statx_t
		if err := unix.Statx(fd, "", unix.AT_EMPTY_PATH, unix.STATX_BASIC_STATS|unix.STATX_MNT_ID, &st); err != nil {
			return nil, fmt.Errorf("%s: %w", m.at, err)
		}
		if st.Mnt_id == m.id { // else another mount hides it
			m.dir, m.real = st.Mode&unix.S_IFMT == unix.S_IFDIR, "/proc/self/fd/"+strconv.Itoa(fd)
			visible = append(visible, m)
		}
	}
	return visible, nil
}

// ofKernel reports whether the file system shows the kernel's state or devices. Those are mounted anew.
func (m mount) ofKernel(dirs []string) bool {
	for _, dir := range dirs {
		if subpath.Within(m.at, dir) {
			return true
		}
	}
	return m.kind == "autofs" || m.kind == "nsfs"
}

// add mounts a file system at its place in the copy, so that changes go to memory. Where that is not possible, such as
// for a network file system or a single file, add mounts it read-only.
func (c *Copy) add(m mount, number int) error {
	if m.create {
		if err := c.createMountPoint(m); err != nil {
			return err
		}
	}
	at := path.Join(c.Root, m.at)
	if _, err := os.Lstat(at); err != nil {
		return nil // its place is hidden by another mount
	}
	if m.dir {
		layer := c.scratch + "/layers/" + strconv.Itoa(number)
		err := m.overlay(at, layer)
		if err == nil {
			c.Layers[m.at] = layer + "/upper"
		}
		if err == nil || m.at == "/" {
			return err
		}
	}
	if err := unix.Mount(m.real, at, "", unix.MS_BIND, ""); err != nil {
		return err
	}
	return unix.Mount("", at, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY|unix.MS_NOSUID|unix.MS_NODEV, "")
}

// overlay mounts the file system with a layer in memory on top.
func (m mount) overlay(at, layer string) error {
	var st unix.Stat_t
	if err := unix.Stat(m.real, &st); err != nil {
		return err
	}
	upper, work := layer+"/upper", layer+"/work"
	err := errors.Join(os.MkdirAll(upper, 0o700), os.Mkdir(work, 0o700),
		os.Chown(upper, int(st.Uid), int(st.Gid)), unix.Chmod(upper, st.Mode&0o7777))
	if err != nil {
		return err
	}

	err = unix.Mount("overlay", at, "overlay", unix.MS_NODEV, "lowerdir="+m.real+",upperdir="+upper+",workdir="+work)
	if errors.Is(err, unix.ENODEV) {
		return fmt.Errorf("the kernel module overlay is blocked or missing (%w); allow it in /etc/modprobe.d", err)
	}
	return err
}
