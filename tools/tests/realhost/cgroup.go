package realhost

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// Cgroup contains a program, its descendants, and the hosts that they boot.
type Cgroup struct {
	name string
	dir  *os.File
}

var cgroupCount atomic.Int64

// NewCgroup creates a cgroup below that of this process. That needs root, or a cgroup that was delegated to the user.
func NewCgroup() (*Cgroup, error) {
	name := fmt.Sprintf("job%d-%d", os.Getpid(), cgroupCount.Add(1))
	path := cgroupDir(name)
	if path == "" {
		return nil, errors.New("the unified cgroup hierarchy is not mounted")
	}
	err := os.Mkdir(path, 0o755)
	if err != nil {
		return nil, err
	}
	dir, err := os.Open(path)
	if err != nil {
		return nil, errors.Join(err, os.Remove(path))
	}
	return &Cgroup{name: name, dir: dir}, nil
}

// Contain makes a command start in the cgroup.
func (c *Cgroup) Contain(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{UseCgroupFD: true, CgroupFD: int(c.dir.Fd())}
}

// CPU returns the CPU time of all processes that have run in the cgroup or below it.
func (c *Cgroup) CPU() (time.Duration, error) {
	file := filepath.Join(c.dir.Name(), "cpu.stat")
	raw, err := os.ReadFile(file)
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(raw)) {
		number, isUsage := strings.CutPrefix(strings.TrimSpace(line), "usage_usec ")
		if isUsage {
			microseconds, err := strconv.ParseInt(number, 10, 64)
			return time.Duration(microseconds) * time.Microsecond, err
		}
	}
	return 0, fmt.Errorf("%s has no line usage_usec", file)
}

// Remove kills the processes that are left in the cgroup, and removes it.
func (c *Cgroup) Remove() error {
	return errors.Join(c.dir.Close(), removeCgroup(c.name))
}
