package rehearse

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

const cgroups = "/sys/fs/cgroup"

// enterCgroup moves this process into a cgroup of its own, as systemd-nspawn needs it, on a machine without systemd. leave
// removes the cgroup. The process must have namespaces of its own for mounts and processes.
func enterCgroup() (leave func(), err error) {
	if underSystemd() {
		return func() {}, nil
	}
	if err := unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""); err != nil {
		return nil, fmt.Errorf("make mounts private: %w", err)
	}
	if err := unix.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return nil, fmt.Errorf("mount /proc: %w", err)
	}
	var st unix.Statfs_t
	if err := unix.Statfs(cgroups, &st); err != nil || st.Type != unix.CGROUP2_SUPER_MAGIC {
		_ = unix.Unmount(cgroups, unix.MNT_DETACH) // perhaps nothing is mounted there
		if err := unix.Mount("cgroup2", cgroups, "cgroup2", 0, ""); err != nil {
			return nil, fmt.Errorf("mount %s: %w", cgroups, err)
		}
	}
	raw, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, err
	}
	_, own, _ := strings.Cut(string(raw), "0::")
	parent := filepath.Join(cgroups, strings.TrimSpace(own))
	dir := filepath.Join(parent, fmt.Sprintf("gyrum-rehearsal-%d", time.Now().UnixNano()))
	if err := errors.Join(os.Mkdir(dir, 0o755), enter(dir)); err != nil {
		return nil, fmt.Errorf("make a cgroup: %w", err)
	}
	return func() {
		// This is the first process of its process namespace. It ends all others and waits for them, since a cgroup can only be
		// removed without processes.
		_ = unix.Kill(-1, unix.SIGKILL)
		for {
			if _, err := unix.Wait4(-1, nil, 0, nil); errors.Is(err, unix.ECHILD) {
				break
			}
		}
		_ = errors.Join(enter(parent), removeTree(dir)) // an empty cgroup does no harm
	}, nil
}

// enter moves this process into a cgroup.
func enter(dir string) error { return os.WriteFile(dir+"/cgroup.procs", []byte("0"), 0) }

// removeTree removes a cgroup and those below it, the deepest first.
func removeTree(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() {
			err = errors.Join(err, removeTree(filepath.Join(dir, e.Name())))
		}
	}
	return errors.Join(err, os.Remove(dir))
}
