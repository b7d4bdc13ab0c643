package ports

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/internal/procnet"
)

// firstEphemeral is the lowest port that the kernel gives to clients.
const firstEphemeral = 32768

// Local reads the sockets of this machine.
type Local struct{}

// Listeners returns the port or the file of each listening socket, by its inode. It includes the
// ports of containers, which a proxy can reach although they are not published.
func (Local) Listeners() map[string]string {
	table, _ := os.ReadFile("/proc/net/unix") // root can read it
	found := socketFiles(string(table))
	own, _ := os.Readlink("/proc/self/ns/net")
	processes, _ := filepath.Glob("/proc/[0-9]*")
	isRead := map[string]bool{}
	for _, dir := range append([]string{"/proc/self"}, processes...) {
		network, err := os.Readlink(dir + "/ns/net")
		if err != nil || isRead[network] {
			continue // a process may end at any moment
		}

		isRead[network] = true
		for _, name := range []string{"tcp", "tcp6", "udp", "udp6"} {
			table, _ = os.ReadFile(dir + "/net/" + name)
			sockets, _ := procnet.Parse(procnet.Protocol(name[:3]), string(table))
			for _, s := range sockets {
				isServer := s.Listening && (s.Protocol == procnet.TCP || s.Local.Port() < firstEphemeral)
				if isServer && (network == own || !s.Local.Addr().IsLoopback()) {
					found[s.Inode] = fmt.Sprint(s.Protocol, s.Local.Port(), network)
				}
			}
		}
	}
	return found
}

// socketFiles is Listeners for the kernel's table of Unix sockets. It leaves out those of logins.
func socketFiles(table string) map[string]string {
	const flags, inode, file, accepts = 3, 6, 7, "00010000"
	found := map[string]string{}
	for line := range strings.Lines(table) {
		fields := strings.Fields(line)
		isServer := len(fields) > file && fields[flags] == accepts && fields[file][0] != '@'
		if isServer && !strings.HasPrefix(fields[file], "/run/user/") {
			found[fields[inode]] = fields[file]
		}
	}
	return found
}

// SocketsOf returns the inodes of a unit's sockets. It returns nil if the unit has no control group.
func (Local) SocketsOf(unit string) (inodes map[string]bool) {
	EachControlGroup(context.Background(), []string{unit}, func(_, dir string) { inodes, _ = socketsOf(dir, true) })
	return inodes
}
