package plugin

import (
	"os"
	"strconv"
	"syscall"
	"unsafe"

	"github.com/landlock-lsm/go-landlock/landlock"
	"golang.org/x/sys/unix"
	"kernel.org/pub/linux/libs/security/libcap/psx"
)

// ownProgram returns a path to the running program. The path stays valid if the program's file was replaced by a newer
// version.
var ownProgram = func() (string, error) { return "/proc/self/exe", nil }

// isolate removes the rights that this process does not need to run a module. The process ends with the engine's
// process, keeps no inherited descriptors except the pipes, and cannot gain privileges. If the kernel and the engine's
// rights allow it, the process also runs as the user nobody and has no access to files.
func isolate() error {
	if err := unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0); err != nil {
		return err
	}
	if err := closeInherited(); err != nil {
		return err
	}
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var has, none [2]unix.CapUserData
	if err := unix.Capget(&header, &has[0]); err != nil {
		return err
	}
	// The engine needs CAP_KILL to kill a process of another user. This process has the same capabilities as the
	// engine, so it can check its own.
	if os.Geteuid() == 0 && has[0].Effective&(1<<unix.CAP_KILL) != 0 {
		const nobody = 65534
		_ = syscall.Setgroups(nil)
		_ = syscall.Setgid(nobody)
		if syscall.Setuid(nobody) == nil { // Setuid cleared the parent death signal
			if err := unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0); err != nil {
				return err
			}
		}
	}

	_, _, errno := psx.Syscall6(unix.SYS_PRCTL, unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0, 0)
	if errno != 0 {
		return errno
	}
	_, _, errno = psx.Syscall3(unix.SYS_CAPSET, uintptr(unsafe.Pointer(&header)), uintptr(unsafe.Pointer(&none[0])), 0)
	if errno != 0 {
		return errno
	}
	return forbidFiles()
}

// closeInherited closes the descriptors that the engine inherited from its parent process. Descriptors that Go's
// runtime opened have the close-on-exec flag. Inherited ones do not have it.
func closeInherited() error {
	list, err := os.ReadDir("/proc/self/fd")
	for _, e := range list {
		fd, _ := strconv.Atoi(e.Name())
		if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); fd > 2 && err == nil && flags&unix.FD_CLOEXEC == 0 {
			unix.Close(fd)
		}
	}
	return err
}

// forbidFiles removes all rights to files that the first version of Landlock controls. It does nothing if the kernel
// has no Landlock, or a container's seccomp filter hides it.
//
// With cgo, psx kills a process that cannot list its threads in /proc. go-landlock allows that
// listing on the kernels where it needs psx.
func forbidFiles() error {
	return landlock.V1.BestEffort().RestrictPaths()
}
