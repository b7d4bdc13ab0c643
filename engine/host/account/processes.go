package account

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/record/fault"
)

// Processes reports whether a user has running processes. It compares the real, effective and saved ids
// (proc_pid_status(5)), as usermod(8) and userdel(8) do before they refuse to change a user. Like them, it ignores
// processes in containers and chroots.
func Processes(uid uint32) (bool, error) {
	entries, err := os.ReadDir("/proc")
	if err != nil {
		return false, fault.Of(fmt.Errorf("looking for processes of user %d: %w", uid, err))
	}
	for _, e := range entries {
		if !digits(e.Name()) {
			continue
		}
		raw, err := os.ReadFile("/proc/" + e.Name() + "/status")
		if errors.Is(err, fs.ErrNotExist) || err != nil && strings.Contains(err.Error(), "no such process") {
			continue // it has ended
		}
		if err != nil {
			return false, fault.Of(fmt.Errorf("looking for processes of user %d: %w", uid, err))
		}
		if slices.Contains(statusIDs(string(raw), "Uid"), uid) && sharesRoot(e.Name()) {
			return true, nil
		}
	}
	return false, nil
}

// sharesRoot reports whether a process has the same root directory as this one. In doubt it has.
func sharesRoot(pid string) bool {
	ours, err := os.Stat("/")
	if theirs, denied := os.Stat("/proc/" + pid + "/root"); err == nil && denied == nil {
		return os.SameFile(ours, theirs)
	}
	// A check lacks the capability to follow that link, but every user can read a process's mounts.
	own, ok := rootMount(mounttab.Self)
	other, known := rootMount(pid)
	return !ok || !known || own == other
}

// rootMount returns what a process has mounted at /. It is the zero value in a plain chroot.
func rootMount(pid string) (root mounttab.Origin, ok bool) {
	mounts, err := mounttab.Read(pid)
	if roots := mounttab.Roots(mounts); len(roots) > 0 {
		root = roots[len(roots)-1]
	}
	return root, err == nil
}
