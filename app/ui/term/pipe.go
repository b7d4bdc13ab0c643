package term

import (
	"os"

	"golang.org/x/sys/unix"
)

// HasPipedInput reports whether f is a pipe with unread data. It neither waits nor reads.
func HasPipedInput(f *os.File) bool {
	if info, err := f.Stat(); err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return false
	}
	fds := []unix.PollFd{{Fd: int32(f.Fd()), Events: unix.POLLIN}}
	for {
		if _, err := unix.Poll(fds, 0); err != unix.EINTR {
			return fds[0].Revents&unix.POLLIN != 0
		}
	}
}
