//go:build linux && cgo

package confine

import (
	"errors"
	"os"
	"strconv"
)

// checkThreadList returns an error if psx cannot find this process's threads. With cgo, it reads
// them from /proc/PID/task, and kills the process if that directory is missing.
func checkThreadList() error {
	self, err := os.Readlink("/proc/self")
	if err != nil || self != strconv.Itoa(os.Getpid()) {
		return errors.New("a build with cgo needs the /proc of its PID namespace; mount it")
	}
	return nil
}
