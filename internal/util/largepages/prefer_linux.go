package largepages

import "syscall"

// Prefer asks the kernel for transparent huge pages in some memory that begins at a page.
func Prefer(space []byte) {
	_ = syscall.Madvise(space, syscall.MADV_HUGEPAGE) // without them, the program is only slower
}
