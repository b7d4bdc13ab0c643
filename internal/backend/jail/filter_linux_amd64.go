package jail

import "golang.org/x/sys/unix"

const architecture = unix.AUDIT_ARCH_X86_64

// olderCalls returns the rules for the system calls that newer architectures lack.
func (p policy) olderCalls() code {
	rules := ifEqual(unix.SYS_OPEN, p.openRule(1))
	for _, number := range []uint32{
		unix.SYS_STAT, unix.SYS_LSTAT, unix.SYS_ACCESS, unix.SYS_READLINK, unix.SYS_GETDENTS, unix.SYS_PIPE, unix.SYS_DUP2,
		unix.SYS_POLL, unix.SYS_SELECT, unix.SYS_EPOLL_WAIT, unix.SYS_FORK, unix.SYS_VFORK, unix.SYS_ARCH_PRCTL, unix.SYS_GETPGRP,
		unix.SYS_ALARM, unix.SYS_TIME,
	} {
		rules = append(rules, ifEqual(number, verdict(allow))...)
	}
	return rules
}
