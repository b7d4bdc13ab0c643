package realhost

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/internal/format/mounttab"
)

// cgroupMount returns where the unified cgroup hierarchy is mounted, or "".
func cgroupMount() string {
	mounts, _ := mounttab.Read(mounttab.Self)
	for _, m := range mounts {
		if m.Type == "cgroup2" {
			return m.Path
		}
	}
	return ""
}

// cgroupDir returns the folder of a host's cgroup, which is below the cgroup of this process.
func cgroupDir(name string) string {
	mount := cgroupMount()
	if mount == "" {
		return ""
	}
	raw, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return ""
	}
	for line := range strings.Lines(string(raw)) {
		if own, ok := strings.CutPrefix(strings.TrimSpace(line), "0::"); ok {
			return filepath.Join(mount, own, cgroupName(name))
		}
	}
	return ""
}

// removeCgroup kills the remaining processes in a host's cgroup and removes it. If the hierarchy is not visible, the
// kernel removes the cgroup with the last mount.
func removeCgroup(name string) error {
	dir := cgroupDir(name)
	if dir == "" {
		return nil
	}
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	// cgroup.kill also reaches children. Kernels before 5.14 do not have it; there the end of the process namespace
	// has killed everything.
	_ = os.WriteFile(filepath.Join(dir, "cgroup.kill"), []byte("1"), 0)
	var err error
	for deadline := time.Now().Add(endTimeout); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if err = removeTree(dir); err == nil {
			return nil
		}
	}
	return fmt.Errorf("remove the cgroup of host %s: %w", name, err)
}

// removeTree removes a cgroup with the cgroups below it. Only folders can be removed in this file system, the deepest
// first.
func removeTree(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, e := range entries {
		if e.IsDir() {
			if err := removeTree(filepath.Join(dir, e.Name())); err != nil {
				return err
			}
		}
	}
	return os.Remove(dir)
}

// sweep removes cgroups, folders and networks of test processes that were killed. It leaves hosts of running test
// processes alone. If something cannot be removed now, the next host tries again.
func sweep(cache string) {
	for _, name := range leftovers(filepath.Join(cache, "run"), "") {
		if removeCgroup(name) == nil {
			_ = os.RemoveAll(filepath.Join(cache, "run", name))
		}
	}
	for _, name := range leftovers(netnsDir, testPrefix) {
		_ = ip("netns", "delete", testPrefix+name)
	}
}

// testPrefix marks everything that this package creates outside of its cache folder.
const testPrefix = "gyrum-test-"

// leftovers returns the names in a folder whose test process has ended, without the prefix. A name is a letter, the
// process id, a dash and a number.
func leftovers(dir, prefix string) []string {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil
	}
	var names []string
	for _, e := range entries {
		name, ours := strings.CutPrefix(e.Name(), prefix)
		digits, _, ok := strings.Cut(strings.TrimLeft(name, "hn"), "-")
		if pid, err := strconv.Atoi(digits); ours && ok && err == nil && !alive(pid) {
			names = append(names, name)
		}
	}
	return names
}

func alive(pid int) bool {
	_, err := os.Stat(fmt.Sprintf("/proc/%d", pid))
	return err == nil
}
