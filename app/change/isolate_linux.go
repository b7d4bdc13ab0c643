package change

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

func sharesRun() bool { return unix.Access("/run/systemd/system", unix.F_OK) == nil }

func sharesKernel() bool {
	return unix.Access("/proc/sys/kernel/hostname", unix.W_OK) == nil || unix.Access("/proc/sys/net/ipv4/ip_forward", unix.W_OK) == nil
}

// IsolateChroot keeps maintainer scripts and commands from the build machine's /run and kernel
// settings. If these are reachable, it executes the program again in a mount namespace that hides
// them, and does not return.
func IsolateChroot() error {
	if !sharesRun() && !sharesKernel() {
		return nil
	}
	failed := make(chan error)
	go func() {
		runtime.LockOSThread() // only this thread enters the namespace, and it ends with the goroutine
		failed <- isolate()
	}()
	return fmt.Errorf("packages could change the build machine (%w): mount an empty tmpfs on /run, and /proc read-only", <-failed)
}

// isolate makes each mount private by itself, because the root of a chroot need not be a mount point.
func isolate() error {
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		return fmt.Errorf("unshare: %w", err)
	}
	private := func(dir string) bool { return unix.Mount("", dir, "", unix.MS_REC|unix.MS_PRIVATE, "") == nil }
	for _, dir := range []string{"/run", "/run/systemd"} {
		if sharesRun() && private(dir) {
			if err := hide(dir); err != nil {
				return err
			}
		}
	}
	for mount, dir := range map[string]string{"/proc": "/proc/sys", "/sys": "/sys"} {
		// A plain bind also hides writable mounts below the directory, which a user namespace does not permit.
		if private(mount) && (unix.Mount(dir, dir, "", unix.MS_BIND, "") == nil || unix.Mount(dir, dir, "", unix.MS_BIND|unix.MS_REC, "") == nil) {
			_ = unix.Mount("", dir, "", unix.MS_BIND|unix.MS_REMOUNT|unix.MS_RDONLY|unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, "") // verified below
		}
	}
	if sharesRun() || sharesKernel() {
		return errors.New("/run/systemd/system exists, or /proc/sys is writable")
	}
	return unix.Exec("/proc/self/exe", os.Args, os.Environ())
}

// hide covers a directory with a tmpfs. It keeps the resolver's configuration, for which /run is often shared.
func hide(dir string) error {
	resolver, _ := filepath.EvalSymlinks("/etc/resolv.conf")
	text, unread := os.ReadFile(resolver)
	if err := unix.Mount("tmpfs", dir, "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, "mode=0755"); err != nil {
		return fmt.Errorf("mount %s: %w", dir, err)
	}
	err := os.MkdirAll("/run/lock", 0o755)
	if unread == nil && strings.HasPrefix(resolver, dir+"/") {
		err = errors.Join(err, os.MkdirAll(filepath.Dir(resolver), 0o755), os.WriteFile(resolver, text, 0o644))
	}
	return err
}
