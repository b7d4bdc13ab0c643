// Package initroot finds out whether systemd manages the root directory of this process. A chroot or a container that has the host's /run
// reaches the host's systemd, whose units are not those of its own /etc.
package initroot

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
)

var errChroot = errors.New("this is a chroot, and the running systemd manages another root directory")

// Check returns an error unless PID 1 is systemd and has the same root directory as this process.
func Check() error {
	switch name, err := os.ReadFile("/proc/1/comm"); {
	case err == nil && string(name) != "systemd\n":
		return fmt.Errorf("PID 1 is %q, not systemd", strings.TrimSpace(string(name)))
	case err != nil:
		if _, err := os.Stat("/proc/self"); err != nil {
			return errors.New("/proc is not mounted, so this may be a chroot")
		}
	}
	for _, dir := range []string{"/", "/etc"} {
		theirs, err := os.Stat("/proc/1/root" + dir)
		if err != nil {
			return compareMounts() // following the link needs CAP_SYS_PTRACE, which a check has dropped
		}
		if ours, err := os.Stat(dir); err != nil || !os.SameFile(ours, theirs) {
			return errChroot
		}
	}
	return nil
}

func compareMounts() error {
	ours, err := os.ReadFile("/proc/self/mountinfo")
	if err != nil {
		return err
	}
	theirs, err := os.ReadFile("/proc/1/mountinfo")
	if err != nil {
		theirs = ours // hidepid: only a root that is not a mount point gives a chroot away
	}
	outer := rootMounts(string(theirs))
	if !slices.ContainsFunc(rootMounts(string(ours)), func(m string) bool { return slices.Contains(outer, m) }) {
		return errChroot
	}
	return nil
}

// rootMounts returns the device and source directory of each mount at /. Unlike mount IDs, they are the same in a service's mount namespace.
func rootMounts(mountinfo string) []string {
	var mounts []string
	for line := range strings.Lines(mountinfo) {
		if f := strings.SplitN(line, " ", 6); len(f) == 6 && f[4] == "/" {
			mounts = append(mounts, f[2]+" "+f[3])
		}
	}
	return mounts
}
