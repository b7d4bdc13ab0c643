package loginpath

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// replicate returns both ends of a TCP connection with the addresses of c. It exists in a network namespace of its own, so no packet
// leaves it.
func replicate(c Connection) (client, server *net.TCPConn, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked: the thread ends with this goroutine. Package main keeps the first thread for itself.
		if err = unix.Unshare(unix.CLONE_NEWNET); err != nil {
			err = fmt.Errorf("cannot create a network namespace: %w", err)
			return
		}
		if err = startLoopback(c.Client.Addr(), c.Server.Addr()); err != nil {
			return
		}
		client, server, err = connectLocally(c)
	}()
	<-done
	return client, server, err
}

func connectLocally(c Connection) (client, server *net.TCPConn, err error) {
	socket, err := net.ListenTCP("tcp", net.TCPAddrFromAddrPort(c.Server))
	if err != nil {
		return nil, nil, err
	}
	defer socket.Close()
	client, err = net.DialTCP("tcp", net.TCPAddrFromAddrPort(c.Client), net.TCPAddrFromAddrPort(c.Server))
	if err != nil {
		return nil, nil, err
	}
	server, err = socket.AcceptTCP()
	if err != nil {
		return nil, nil, errors.Join(err, client.Close())
	}
	return client, server, nil
}

// changedAt returns when the content, mode or owner of a file last changed, in nanoseconds. It returns 0 for a missing file.
func changedAt(path string) int64 {
	var s unix.Stat_t
	if errors.Is(unix.Stat(path, &s), os.ErrNotExist) {
		return 0
	}
	return s.Ctim.Nano()
}
