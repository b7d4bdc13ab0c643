package exit

import "golang.org/x/sys/unix"

// forbidCoreDumps keeps the kernel from writing the memory of this process, which may have secrets, to a file. Programs that it
// starts are not affected (PR_SET_DUMPABLE, prctl(2)).
func forbidCoreDumps() { _ = unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }
