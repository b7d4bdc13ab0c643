package confine

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
	"kernel.org/pub/linux/libs/security/libcap/psx"
)

// keptCapability is the one capability that a check needs as root: to read files whatever their mode is.
const keptCapability = unix.CAP_DAC_READ_SEARCH

// dropCapabilities removes all capabilities but keptCapability and the extra ones from every thread, for good. It returns the names of
// those that are left.
func dropCapabilities(extra Extra) ([]string, error) {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var data [2]unix.CapUserData
	if err := unix.Capget(&header, &data[0]); err != nil {
		return nil, fmt.Errorf("reading them: %w", err)
	}

	bit := uint32(1) << keptCapability
	if data[0].Permitted&bit == 0 { // as in a Docker container, where only this one lets root read every file
		bit = 1 << unix.CAP_DAC_OVERRIDE
	}
	data[0].Permitted &= bit | uint32(extra)
	data[0].Effective = data[0].Permitted
	data[0].Inheritable = 0
	data[1] = unix.CapUserData{}
	_, _, errno := psx.Syscall3(unix.SYS_CAPSET, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&data[0])), 0)
	if errno != 0 {
		return nil, fmt.Errorf("capset: %w", errno)
	}
	var names []string
	for number, name := range []string{unix.CAP_DAC_OVERRIDE: "dac_override", keptCapability: "dac_read_search", unix.CAP_SETUID: "setuid", unix.CAP_NET_ADMIN: "net_admin", unix.CAP_NET_RAW: "net_raw"} {
		if data[0].Permitted&(1<<number) != 0 {
			names = append(names, name)
		}
	}
	return names, nil
}

// Narrow drops the capabilities that Reading kept, except for these.
func (s *Status) Narrow(extra Extra) {
	if s.NoDrop == nil && len(s.Capabilities) > 0 {
		s.Capabilities, s.NoDrop = dropCapabilities(extra)
	}
}

// ReadsFirewall reports whether the process may read the firewall.
func ReadsFirewall() bool {
	var data [2]unix.CapUserData
	return unix.Capget(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &data[0]) == nil && data[0].Effective&netAdmin != 0
}

// setNoNewPrivs sets no_new_privs for every thread: execve(2) grants no privileges from then on. Without it, a
// process without CAP_SYS_ADMIN may not restrict itself, and a program that it starts as uid 0 would get every
// capability back.
func setNoNewPrivs() error {
	err := checkThreadList()
	if err != nil {
		return err
	}

	_, _, errno := psx.Syscall6(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0, 0)
	if errno != 0 {
		return fmt.Errorf("no_new_privs: %w", errno)
	}
	return nil
}
