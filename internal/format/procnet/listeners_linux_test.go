package procnet

import (
	"fmt"
	"net"
	"os/exec"
	"runtime"
	"syscall"
	"testing"
)

// /proc/self is about the first thread, so no test may run on it and change its namespace.
func init() { runtime.LockOSThread() }

// A new container can get the number of a removed one's network namespace. Two sockets in one
// namespace look the same.
func TestNoContainerTakesThePortOfAnother(t *testing.T) {
	runtime.LockOSThread() // the thread ends with the test
	err := syscall.Unshare(syscall.CLONE_NEWNET)
	if err != nil {
		t.Skip("needs root")
	}

	container := exec.CommandContext(t.Context(), "sleep", "600")
	err = container.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = container.Wait() }) // the end of the test has killed it

	first := addressOfNewListener(t)
	second := addressOfNewListener(t)
	if first == "" || first == second {
		t.Errorf("the addresses are %q and %q", first, second)
	}
}

// addressOfNewListener listens on port 80 for a moment, and returns what Listeners has for that.
func addressOfNewListener(t *testing.T) string {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{Port: 80})
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()

	file, err := listener.File()
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()

	info, err := file.Stat()
	if err != nil {
		t.Fatal(err)
	}
	return Listeners()[fmt.Sprint(info.Sys().(*syscall.Stat_t).Ino)]
}
