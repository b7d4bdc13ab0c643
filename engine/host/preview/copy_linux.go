package preview

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/system/rootcopy"
)

// scratch is a folder that every machine has.
const scratch = "/tmp"

// roomOfCopy is how many bytes the changes to a copy may take.
const roomOfCopy = 256 << 20

// enterCopy makes a copy of the machine's file systems the root of this process, which must have a mount namespace of
// its own.
func enterCopy() (*room, error) {
	c, err := rootcopy.Mount(scratch, fmt.Sprintf("size=%d,nr_inodes=64k", roomOfCopy))
	if err != nil {
		return nil, err
	}
	memory, err := os.OpenRoot(scratch)
	err = errors.Join(err, mountKernel(c.Root), c.Close())
	if err != nil {
		return nil, err
	}
	// The old root comes to lie on top of the new one, since both arguments are the same folder. Unmount removes it.
	if err := errors.Join(unix.Chdir(c.Root), unix.PivotRoot(".", "."), unix.Unmount(".", unix.MNT_DETACH), unix.Chdir("/")); err != nil {
		return nil, fmt.Errorf("change the root: %w", err)
	}
	return &room{memory: memory, layers: c.Layers, kept: map[string]bool{}}, nil
}

// mountKernel mounts /proc, /sys and a minimal /dev. The command can change nothing through them.
func mountKernel(root string) error {
	const safe = unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC
	if err := unix.Mount("proc", root+"/proc", "proc", safe|unix.MS_RDONLY, ""); err != nil {
		return fmt.Errorf("mount /proc: %w", err)
	}
	_ = unix.Mount("sysfs", root+"/sys", "sysfs", safe|unix.MS_RDONLY, "") // some containers forbid it, and few commands need it
	dev := root + "/dev"
	if err := unix.Mount("tmpfs", dev, "tmpfs", unix.MS_NOSUID|unix.MS_NOEXEC, "size=64k,mode=0755"); err != nil {
		return fmt.Errorf("mount /dev: %w", err)
	}
	for _, name := range []string{"null", "zero", "full", "random", "urandom", "tty"} {
		f, err := os.Create(dev + "/" + name)
		if err != nil {
			return err
		}
		if err := errors.Join(f.Close(), unix.Mount("/dev/"+name, dev+"/"+name, "", unix.MS_BIND, "")); err != nil {
			return fmt.Errorf("/dev/%s: %w", name, err)
		}
	}
	return errors.Join(os.Symlink("/proc/self/fd", dev+"/fd"), os.Symlink("/proc/self/fd/1", dev+"/stdout"),
		os.Symlink("/proc/self/fd/2", dev+"/stderr"), os.Mkdir(dev+"/shm", 0o1777))
}

// keptCapabilities are those with which the command can read and write all files of the copy, change its user, and judge firewall
// rules in the copy's own network, where iptables finds an ipset through a raw socket. All others would let it leave the copy or change the kernel.
var keptCapabilities = []uintptr{
	unix.CAP_CHOWN, unix.CAP_DAC_OVERRIDE, unix.CAP_DAC_READ_SEARCH, unix.CAP_FOWNER, unix.CAP_FSETID,
	unix.CAP_KILL, unix.CAP_SETGID, unix.CAP_SETUID, unix.CAP_NET_BIND_SERVICE, unix.CAP_NET_ADMIN, unix.CAP_NET_RAW, unix.CAP_SYS_CHROOT,
}

// limitCapabilities takes all other capabilities from the programs that this goroutine starts. The process itself keeps
// them, so that those programs cannot inspect it: its memory and its program file are the host's.
func limitCapabilities() error {
	runtime.LockOSThread() // the kernel keeps the limit for each thread, and a program gets that of the thread that starts it
	for c := uintptr(0); c <= unix.CAP_LAST_CAP; c++ {
		if slices.Contains(keptCapabilities, c) {
			continue
		}
		err := unix.Prctl(unix.PR_CAPBSET_DROP, c, 0, 0, 0)
		if err != nil && !errors.Is(err, unix.EINVAL) { // an older kernel does not know the newest ones
			return fmt.Errorf("capability %d: %v", c, err)
		}
	}
	return nil
}
