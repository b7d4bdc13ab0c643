package confine

import (
	"errors"
	"fmt"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// keptCapability is the one capability that a check needs as root: to read files whatever their mode is.
const keptCapability = unix.CAP_DAC_READ_SEARCH

// dropCapabilities removes all capabilities but keptCapability from every thread, for good. It returns the names of
// those that are left.
func dropCapabilities() ([]string, error) {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var data [2]unix.CapUserData
	if err := unix.Capget(&header, &data[0]); err != nil {
		return nil, fmt.Errorf("reading them: %w", err)
	}
	const bit = uint32(1) << keptCapability
	data[0].Permitted &= bit
	data[0].Effective = data[0].Permitted
	data[0].Inheritable = 0
	data[1] = unix.CapUserData{}
	_, _, errno := syscall.AllThreadsSyscall(unix.SYS_CAPSET, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&data[0])), 0)
	if errno != 0 {
		return nil, fmt.Errorf("capset: %w", errno)
	}
	if data[0].Permitted == 0 {
		return nil, nil
	}
	return []string{"dac_read_search"}, nil
}

// setNoNewPrivs sets no_new_privs for every thread: execve(2) grants no privileges from then on. Without it, a
// process without CAP_SYS_ADMIN may not restrict itself, and a program that it starts as uid 0 would get every
// capability back.
func setNoNewPrivs() error {
	_, _, errno := syscall.AllThreadsSyscall6(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0, 0)
	switch errno {
	case 0:
		return nil
	case unix.ENOTSUP: // C code may have threads that the Go runtime does not know
		return errors.New("this binary was built with cgo, which rules it out; build it with CGO_ENABLED=0")
	}
	return fmt.Errorf("no_new_privs: %w", errno)
}
