package rehearse

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// addAddresses adds addresses to the loopback interface of the copy. Neither the copy nor this machine needs iproute2 for that.
func (m *machine) addAddresses(addresses []netip.Addr) error {
	if len(addresses) == 0 {
		return nil
	}
	network, err := os.Open("/proc/" + m.first + "/ns/net")
	if err != nil {
		return err
	}
	defer network.Close()
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with this goroutine
		err := unix.Setns(int(network.Fd()), unix.CLONE_NEWNET)
		for i := 0; err == nil && i < len(addresses); i++ {
			if err = addAddress(addresses[i], i); err != nil {
				err = fmt.Errorf("add the address %s: %w", addresses[i], err)
			}
		}
		done <- err
	}()
	return <-done
}

func addAddress(a netip.Addr, number int) error {
	family := unix.AF_INET
	if a.Is6() {
		family = unix.AF_INET6
	}
	fd, err := unix.Socket(family, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	if a.Is6() {
		request := struct { // in6_ifreq
			address       [16]byte
			prefix, index uint32
		}{a.As16(), 128, 1}
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(fd), unix.SIOCSIFADDR, uintptr(unsafe.Pointer(&request))); errno != 0 {
			return errno
		}
		return nil
	}
	alias, err := unix.NewIfreq(fmt.Sprint("lo:", number))
	if err != nil {
		return err
	}
	return errors.Join(alias.SetInet4Addr(a.AsSlice()), unix.IoctlIfreq(fd, unix.SIOCSIFADDR, alias),
		alias.SetInet4Addr([]byte{255, 255, 255, 255}), unix.IoctlIfreq(fd, unix.SIOCSIFNETMASK, alias))
}
