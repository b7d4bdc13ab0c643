package docker

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"
	"syscall"

	"gyrum.ai/internal/util/tool"
)

// Service is the daemon's unit.
const Service = "docker.service"

// pidFiles have the daemon's process id. The control groups serve a daemon that was configured with another pid file.
var pidFiles = []string{
	"/run/docker.pid",
	"/sys/fs/cgroup/system.slice/" + Service + "/cgroup.procs",
	"/sys/fs/cgroup/system.slice/snap.docker.dockerd.service/cgroup.procs",
}

// daemonPID returns the daemon's process id, or 0 if it is no process of this system. A copy of the host has the host's pid file, but
// not its processes.
func (r Reader) daemonPID() (int, error) {
	for _, file := range pidFiles {
		text, err := os.ReadFile(r.path(file))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return 0, err
		}
		for word := range strings.FieldsSeq(string(text)) {
			pid, err := strconv.Atoi(word)
			if err != nil || pid <= 0 {
				continue
			}
			found, err := r.isDaemon(pid)
			if found || err != nil {
				return pid, err
			}
		}
	}
	return 0, nil
}

// isDaemon reports whether a process exists and has the name dockerd.
func (r Reader) isDaemon(pid int) (bool, error) {
	name, err := os.ReadFile(r.path(fmt.Sprintf("/proc/%d/comm", pid)))
	if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, syscall.ESRCH) {
		return string(name) == "dockerd\n", err
	}
	if errors.Is(syscall.Kill(pid, 0), syscall.EPERM) {
		return false, fmt.Errorf("/proc hides process %d: %w", pid, fs.ErrPermission)
	}
	return false, nil
}

// isShuttingDown reports whether systemd is stopping the daemon. That lasts until its containers have ended, and a connection in that
// time would start it again. Where systemd does not run or answer, nothing would.
func (r Reader) isShuttingDown(ctx context.Context) bool {
	_, err := os.Stat(r.path("/run/systemd/system"))
	if err != nil {
		return false
	}
	state, err := tool.Systemctl(ctx, readTime, "show", "--property=ActiveState", "--value", Service)
	return err == nil && strings.TrimSpace(state) == "deactivating"
}
