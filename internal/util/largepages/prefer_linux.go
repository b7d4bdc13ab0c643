package plugin

import "syscall"

// preferLargePages asks the kernel for transparent huge pages. An instance writes to most of its first megabytes, and their page faults
// cost as much as starting it.
func preferLargePages(space []byte) {
	_ = syscall.Madvise(space, syscall.MADV_HUGEPAGE) // without them, the instance is only slower
}
