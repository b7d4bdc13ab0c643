//go:build amd64 || arm64

package jail

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"sync"
	"unsafe"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/util/tool"
)

// notification, response and replacement are the kernel's seccomp_notif, seccomp_notif_resp and seccomp_notif_addfd.
type notification struct {
	id           uint64
	pid, flags   uint32
	number, arch uint32
	instruction  uint64
	arguments    [6]uint64
}

type response struct {
	id    uint64
	value int64
	errno int32
	flags uint32
}

type replacement struct {
	id                             uint64
	flags, source, target, fdFlags uint32
}

// broker answers the connect calls of a query. The kernel never executes such a call. The broker connects to the one permitted socket
// itself and hands that connection over, so a program gains nothing by changing the address after it was read.
type broker struct {
	listener *os.File
	socket   string
	serving  sync.WaitGroup
	// parent starts the query.
	parent tool.Thread
	// dialed is set once the query has tried to connect to the socket.
	dialed  bool
	dialErr error
}

func startBroker(listener int, socket string, parent tool.Thread) *broker {
	_ = unix.SetNonblock(listener, true) // the descriptor is valid
	b := &broker{listener: os.NewFile(uintptr(listener), "seccomp"), socket: socket, parent: parent}
	b.serving.Go(func() {
		defer b.listener.Close() // further calls fail instead of waiting
		raw, err := b.listener.SyscallConn()
		if err == nil {
			_ = raw.Read(b.answerPending) // it ends when stop closes the file
		}
	})
	return b
}

// stop returns why the last attempt to connect to the socket failed, or nil. If the query made none, as a script does whose client is not
// installed yet, the broker tries itself.
func (b *broker) stop() error {
	b.listener.Close()
	b.serving.Wait()
	if b.dialed || b.dialErr != nil {
		return b.dialErr
	}
	fd, err := b.dial()
	if err != nil {
		return err
	}
	return unix.Close(fd)
}

// answerPending answers the calls that wait. It reports false, so that it is called again for the next ones.
func (b *broker) answerPending(listener uintptr) bool {
	for {
		ready := []unix.PollFd{{Fd: int32(listener), Events: unix.POLLIN}}
		_, err := unix.Poll(ready, 0)
		if err == unix.EINTR {
			continue
		}
		if ready[0].Revents&unix.POLLIN == 0 {
			return false
		}
		var call notification
		if ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call)) != nil {
			continue // the caller has ended, or a signal arrived
		}
		reply := response{id: call.id}
		if !b.connect(listener, &call) {
			reply.errno = -int32(unix.EACCES)
		}
		_ = ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_SEND, unsafe.Pointer(&reply)) // it fails if the caller has ended
	}
}

// connect reports whether the caller's descriptor is now connected to the permitted socket.
func (b *broker) connect(listener uintptr, call *notification) bool {
	address, err := b.addressOf(call)
	switch {
	case errors.Is(err, fs.ErrPermission):
		// Yama can forbid reading any process. The address only spares the server stray calls,
		// because no other socket is ever handed over.
	case err != nil:
		b.dialErr = fmt.Errorf("gyrum needs access to /proc/PID/mem to confine a query with a socket: %v", err) // %v: a missing /proc is not a stopped server
		return false
	case address != b.socket:
		return false
	}

	b.dialed = true
	b.dialErr = b.handOver(listener, call)
	return b.dialErr == nil
}

// dial returns a descriptor that is connected to the permitted socket.
func (b *broker) dial() (int, error) {
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return -1, err
	}
	if err := unix.Connect(fd, &unix.SockaddrUnix{Name: b.socket}); err != nil {
		unix.Close(fd)
		return -1, err
	}
	return fd, nil
}

func (b *broker) handOver(listener uintptr, call *notification) error {
	fd, err := b.dial()
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	flags := b.flagsOf(call)
	if err := unix.SetNonblock(fd, flags&unix.O_NONBLOCK != 0); err != nil {
		return err
	}
	r := replacement{id: call.id, flags: unix.SECCOMP_ADDFD_FLAG_SETFD, source: uint32(fd), target: uint32(call.arguments[0]), fdFlags: flags & unix.O_CLOEXEC}
	// A signal would interrupt the request, and Go's scheduler sends many.
	for {
		err := ioctl(listener, unix.SECCOMP_IOCTL_NOTIF_ADDFD, unsafe.Pointer(&r))
		if err == nil {
			return nil
		}
		if err != unix.EINTR {
			return fmt.Errorf("the connection cannot be handed to the confined query, which needs Linux 5.9: %v", err)
		}
	}
}

// open opens a file in the caller's directory in /proc. Landlock can leave that to the query's
// parent alone, because it gives each thread of a check its own domain. The parent is only the
// second choice, because it lacks CAP_SYS_PTRACE, which Yama can demand.
func (b *broker) open(call *notification, name string) (*os.File, error) {
	path := fmt.Sprintf("/proc/%d/%s", call.pid, name)
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		b.parent(func() { file, err = os.Open(path) })
	}
	return file, err
}

// addressOf returns the path in the address of a call.
func (b *broker) addressOf(call *notification) (string, error) {
	memory, err := b.open(call, "mem")
	if err != nil {
		return "", err
	}
	defer memory.Close()
	const familySize = 2
	address := make([]byte, min(max(call.arguments[2], familySize), unix.SizeofSockaddrUnix))
	if _, err := memory.ReadAt(address, int64(call.arguments[1])); err != nil {
		return "", err
	}
	name, _, _ := bytes.Cut(address[familySize:], []byte{0})
	return string(name), nil
}

// flagsOf returns the flags of the descriptor in a call, or 0 if it is not open.
func (b *broker) flagsOf(call *notification) (flags uint32) {
	file, err := b.open(call, fmt.Sprintf("fdinfo/%d", uint32(call.arguments[0])))
	if err != nil {
		return 0
	}
	defer file.Close()

	info, _ := io.ReadAll(file)
	_, rest, _ := strings.Cut(string(info), "flags:")
	_, _ = fmt.Sscanf(rest, "%o", &flags)
	return flags
}

func ioctl(fd, request uintptr, argument unsafe.Pointer) error {
	if _, _, errno := unix.Syscall(unix.SYS_IOCTL, fd, request, uintptr(argument)); errno != 0 {
		return errno
	}
	return nil
}
