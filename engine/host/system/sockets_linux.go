package system

import (
	"context"
	"net"
	"os"
	"runtime"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/record/fault"
)

// sockets implements host.Sockets.
type sockets struct{}

// DialAs changes the effective user of one thread while it connects, since the kernel reports that user to the server.
func (sockets) DialAs(ctx context.Context, path string, uid uint32) (conn net.Conn, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread()
		self := uint32(os.Geteuid())
		if errno := setThreadUser(uid); errno != 0 {
			err = fault.New(fault.PermissionDenied, "connecting as the server's user needs root with CAP_SETUID: %w", errno)
		} else {
			conn, err = new(net.Dialer).DialContext(ctx, "unix", path)
		}
		if setThreadUser(self) == 0 { // otherwise the thread ends with the goroutine
			runtime.UnlockOSThread()
		}
	}()
	<-done
	return conn, err
}

// setThreadUser avoids unix.Setresuid, which changes every thread.
func setThreadUser(uid uint32) unix.Errno {
	const keep = ^uintptr(0)
	_, _, errno := unix.RawSyscall(unix.SYS_SETRESUID, keep, uintptr(uid), keep)
	return errno
}
