package ports

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// SocketsOf returns the inodes of the sockets that the processes of a control group have open. hidden is set if it has processes
// and none of their file descriptors can be read.
func SocketsOf(group string) (sockets map[string]bool, hidden bool) { return socketsOf(group, false) }

func socketsOf(group string, withUnix bool) (sockets map[string]bool, hidden bool) {
	sockets = map[string]bool{}
	running, readable := false, false
	_ = filepath.WalkDir(group, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Base(path) != "cgroup.procs" {
			return nil // a process or a group may end at any moment
		}
		processes, _ := os.ReadFile(path)
		for _, pid := range strings.Fields(string(processes)) {
			running = true
			files, _ := filepath.Glob("/proc/" + pid + "/fd/*")
			for _, file := range files {
				target, _ := os.Readlink(file)
				readable = readable || target != ""
				if inode, ok := strings.CutPrefix(target, "socket:["); ok && (withUnix || !isUnixSocket(file)) {
					sockets[strings.TrimSuffix(inode, "]")] = true
				}
			}
		}
		return nil
	})
	return sockets, running && !readable
}

// isUnixSocket reports whether a file descriptor in /proc is known to be one, such as a service's standard output.
func isUnixSocket(file string) bool {
	protocol := make([]byte, 32)
	_, err := unix.Getxattr(file, "system.sockprotoname", protocol)
	return err == nil && strings.HasPrefix(string(protocol), "UNIX")
}
