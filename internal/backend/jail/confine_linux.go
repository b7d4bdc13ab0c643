//go:build amd64 || arm64

package jail

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/util/tool"
)

// confined gives run a thread that cannot write, so the processes that it starts cannot either. The
// thread ends afterwards. dialErr is why a process could not be connected to socket, and err why
// run was not called.
func confined(socket string, run func(tool.Thread)) (dialErr, err error) {
	thread, end := newThread()
	defer end()

	var listener int
	thread(func() { listener, err = confineThread(socket != "") })
	if err != nil {
		return nil, err
	}
	if listener < 0 {
		run(thread)
		return nil, nil
	}

	b := startBroker(listener, socket, thread)
	run(thread)
	return b.stop(), nil
}

// newThread returns a thread that runs nothing but the calls that it is given.
func newThread() (thread tool.Thread, end func()) {
	calls := make(chan func())
	returned := make(chan struct{})
	onDisposableThread(func() {
		for call := range calls {
			call()
			returned <- struct{}{}
		}
	})

	thread = func(call func()) {
		calls <- call
		<-returned
	}
	return thread, func() { close(calls) }
}

// onDisposableThread calls f in the background, on a thread that ends with it. The main thread cannot end.
func onDisposableThread(f func()) {
	locked := make(chan struct{})
	go func() {
		runtime.LockOSThread()
		if unix.Gettid() == unix.Getpid() {
			onDisposableThread(f)
			runtime.UnlockOSThread()
			close(locked)
			return
		}
		close(locked)
		f()
	}()
	<-locked
}

// confineThread returns the descriptor on which the kernel reports attempts to connect, or -1.
func confineThread(connects bool) (listener int, err error) {
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return -1, fmt.Errorf("no_new_privs: %w", err)
	}
	if err := dropCapabilities(); err != nil {
		return -1, fmt.Errorf("capabilities: %w", err)
	}
	// Old kernels and some containers have no Landlock. The filter cannot tell paths apart, so it then refuses /dev/null too.
	landlocked := landlock() == nil
	listener, err = installFilter(policy{connects: connects, landlocked: landlocked})
	if err != nil {
		return -1, fmt.Errorf("seccomp: %w; %s", err, causeOf(err))
	}
	return listener, nil
}

// causeOf explains why the kernel has refused the filter.
func causeOf(err error) string {
	if errors.Is(err, unix.EBUSY) {
		return "a query with a socket needs a seccomp listener, the kernel allows only one, and this process already runs below another, " +
			"as in WSL2 with mirrored networking or in a container whose manager intercepts system calls; turn that feature off"
	}
	return "the kernel or the container must allow seccomp filters, and a query with a socket needs Linux 5.9"
}

// dropCapabilities keeps only the capability to read every file. With no_new_privs, a program that root starts regains no other.
func dropCapabilities() error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var have, keep [2]unix.CapUserData
	if err := unix.Capget(&header, &have[0]); err != nil {
		return err
	}
	keep[0].Permitted = have[0].Permitted & (1 << unix.CAP_DAC_READ_SEARCH)
	keep[0].Effective = keep[0].Permitted
	return unix.Capset(&header, &keep[0])
}

// landlock is forbidWrites, except in tests.
var landlock = forbidWrites

// forbidWrites lets the thread create no file, and open none but /dev/null for writing. The filter refuses all other calls that change files.
func forbidWrites() error {
	handled := unix.LandlockRulesetAttr{Handled_access_fs: unix.LANDLOCK_ACCESS_FS_WRITE_FILE | unix.LANDLOCK_ACCESS_FS_MAKE_REG}
	ruleset, _, errno := unix.Syscall(unix.SYS_LANDLOCK_CREATE_RULESET, uintptr(unsafe.Pointer(&handled)), unsafe.Sizeof(handled.Handled_access_fs), 0)
	if errno != 0 {
		return errno
	}
	defer unix.Close(int(ruleset))
	null, err := unix.Open(os.DevNull, unix.O_PATH|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(null)
	rule := unix.LandlockPathBeneathAttr{Allowed_access: unix.LANDLOCK_ACCESS_FS_WRITE_FILE, Parent_fd: int32(null)}
	_, _, errno = unix.Syscall6(unix.SYS_LANDLOCK_ADD_RULE, ruleset, unix.LANDLOCK_RULE_PATH_BENEATH, uintptr(unsafe.Pointer(&rule)), 0, 0, 0)
	if errno != 0 {
		return errno
	}
	_, _, errno = unix.Syscall(unix.SYS_LANDLOCK_RESTRICT_SELF, ruleset, 0, 0)
	if errno != 0 {
		return errno
	}
	return nil
}
