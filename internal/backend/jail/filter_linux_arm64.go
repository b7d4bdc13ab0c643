package jail

import "golang.org/x/sys/unix"

const architecture = unix.AUDIT_ARCH_AARCH64

// olderCalls returns no rules, because this architecture has only the newer system calls.
func (policy) olderCalls() code { return nil }
