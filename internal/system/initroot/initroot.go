// Package initroot finds out whether systemd manages the root directory of this process. A chroot or a container that has the host's /run
// reaches the host's systemd, whose units are not those of its own /etc.
package initroot

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/format/systemctl"
)

const errChroot = systemctl.NoManager("this is a chroot, and the running systemd manages another root directory")

// Check returns an error unless PID 1 is systemd and has the same root directory as this process. If it is certain that this is not
// so, the error is a systemctl.NoManager.
func Check() error {
	switch name, err := os.ReadFile("/proc/1/comm"); {
	case err == nil && string(name) != "systemd\n":
		return systemctl.NoManager(fmt.Sprintf("PID 1 is %q, not systemd", strings.TrimSpace(string(name))))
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
	ours, err := mounttab.Read(mounttab.Self)
	if err != nil {
		return err
	}
	theirs, err := mounttab.Read("1")
	if err != nil {
		theirs = ours // hidepid: only a root that is not a mount point gives a chroot away
	}
	outer := mounttab.Roots(theirs)
	if !slices.ContainsFunc(mounttab.Roots(ours), func(root mounttab.Origin) bool { return slices.Contains(outer, root) }) {
		return errChroot
	}
	return nil
}
