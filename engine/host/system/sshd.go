package system

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/system/ports"
)

// maxExamined limits the processes that are examined in each service. A listener is among the first.
const maxExamined = 16

// SSHPorts returns the ports on which ssh.service listens. There are none if this process may not see its sockets.
func (loggedUnits) SSHPorts() (found []string) {
	sockets, _ := ports.SocketsOf("/sys/fs/cgroup/system.slice/ssh.service")
	for _, port := range ports.Listening(ports.TCP(), sockets) {
		found = append(found, strings.TrimPrefix(port, "tcp "))
	}
	return found
}

// SSHListeners returns the sshd processes that root runs in system services.
func (loggedUnits) SSHListeners() (found []sshdconfig.Listener) {
	services, _ := filepath.Glob("/sys/fs/cgroup/system.slice/*.service")
	instances, _ := filepath.Glob("/sys/fs/cgroup/system.slice/system-*.slice/*.service")
	for _, service := range append(services, instances...) {
		procs, _ := os.ReadFile(service + "/cgroup.procs") // services and processes can end at any time
		pids := strings.Fields(string(procs))
		for _, pid := range pids[:min(len(pids), maxExamined)] {
			var s syscall.Stat_t
			// Reading the title of another program could block on its memory.
			if name, _ := os.ReadFile("/proc/" + pid + "/comm"); !strings.Contains(string(name), "ssh") || syscall.Stat("/proc/"+pid, &s) != nil || s.Uid != 0 {
				continue
			}
			title, _ := os.ReadFile("/proc/" + pid + "/cmdline")
			if options, listens := sshdconfig.ListenerOptions(string(title)); listens {
				found = append(found, sshdconfig.Listener{Unit: filepath.Base(service), Options: options})
			}
		}
	}
	return found
}
