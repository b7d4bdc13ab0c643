//go:build amd64 || arm64

package jail

import (
	"slices"
	"unsafe"

	"golang.org/x/sys/unix"
)

// harmless lists the system calls that read, or that concern only the process itself. Any other call fails with ENOSYS, also one that
// a later kernel adds, unless the filter has a rule for its arguments.
var harmless = []uint32{
	unix.SYS_READ, unix.SYS_READV, unix.SYS_PREAD64, unix.SYS_PREADV, unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_LSEEK,
	unix.SYS_CLOSE, unix.SYS_CLOSE_RANGE, unix.SYS_DUP, unix.SYS_DUP3, unix.SYS_PIPE2, unix.SYS_FSTAT, unix.SYS_NEWFSTATAT,
	unix.SYS_STATX, unix.SYS_STATFS, unix.SYS_FSTATFS, unix.SYS_GETDENTS64, unix.SYS_READLINKAT, unix.SYS_FACCESSAT,
	unix.SYS_FACCESSAT2, unix.SYS_GETXATTR, unix.SYS_LGETXATTR, unix.SYS_FGETXATTR, unix.SYS_LISTXATTR, unix.SYS_LLISTXATTR,
	unix.SYS_FLISTXATTR, unix.SYS_FADVISE64, unix.SYS_FLOCK, unix.SYS_GETCWD, unix.SYS_CHDIR, unix.SYS_FCHDIR, unix.SYS_UMASK,
	unix.SYS_MMAP, unix.SYS_MUNMAP, unix.SYS_MPROTECT, unix.SYS_MREMAP, unix.SYS_MADVISE, unix.SYS_BRK, unix.SYS_MEMBARRIER,
	unix.SYS_FUTEX, unix.SYS_SET_ROBUST_LIST, unix.SYS_SET_TID_ADDRESS, unix.SYS_RSEQ, unix.SYS_RT_SIGACTION,
	unix.SYS_RT_SIGPROCMASK, unix.SYS_RT_SIGRETURN, unix.SYS_RT_SIGSUSPEND, unix.SYS_RT_SIGTIMEDWAIT, unix.SYS_SIGALTSTACK,
	unix.SYS_RESTART_SYSCALL, unix.SYS_EXECVE, unix.SYS_EXIT, unix.SYS_EXIT_GROUP, unix.SYS_WAIT4, unix.SYS_WAITID, unix.SYS_SETSID,
	unix.SYS_GETPID, unix.SYS_GETPPID, unix.SYS_GETTID, unix.SYS_GETPGID, unix.SYS_GETSID, unix.SYS_GETUID, unix.SYS_GETEUID,
	unix.SYS_GETGID, unix.SYS_GETEGID, unix.SYS_GETRESUID, unix.SYS_GETRESGID, unix.SYS_GETGROUPS, unix.SYS_CAPGET,
	unix.SYS_GETRLIMIT, unix.SYS_GETRUSAGE, unix.SYS_GETPRIORITY, unix.SYS_TIMES, unix.SYS_UNAME, unix.SYS_SYSINFO,
	unix.SYS_GETRANDOM, unix.SYS_GETCPU, unix.SYS_SCHED_YIELD, unix.SYS_SCHED_GETAFFINITY, unix.SYS_CLOCK_GETTIME,
	unix.SYS_CLOCK_GETRES, unix.SYS_GETTIMEOFDAY, unix.SYS_NANOSLEEP, unix.SYS_CLOCK_NANOSLEEP, unix.SYS_SETITIMER, unix.SYS_PPOLL,
	unix.SYS_PSELECT6, unix.SYS_EPOLL_CREATE1, unix.SYS_EPOLL_CTL, unix.SYS_EPOLL_PWAIT, unix.SYS_EVENTFD2, unix.SYS_SENDTO,
	unix.SYS_SENDMSG, unix.SYS_RECVFROM, unix.SYS_RECVMSG,
	unix.SYS_SPLICE, unix.SYS_SENDFILE, unix.SYS_SHUTDOWN, unix.SYS_GETSOCKOPT, unix.SYS_SETSOCKOPT,
	unix.SYS_GETSOCKNAME, unix.SYS_GETPEERNAME,
}

// The offsets in struct seccomp_data. Both architectures are little-endian, so an argument begins with its lower half.
const (
	numberOffset       = 0
	architectureOffset = 4
	argumentsOffset    = 16
)

const (
	allow   = unix.SECCOMP_RET_ALLOW
	refuse  = unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)
	unknown = unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)
	allBits = ^uint32(0)

	// Requests of ioctl that package unix lacks.
	fionbio = 0x5421
	fioclex = 0x5451

	newNamespaces = unix.CLONE_NEWNS | unix.CLONE_NEWUSER | unix.CLONE_NEWPID | unix.CLONE_NEWNET | unix.CLONE_NEWIPC | unix.CLONE_NEWUTS |
		unix.CLONE_NEWCGROUP
)

type code = []unix.SockFilter

func load(offset uint32) code {
	return code{{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: offset}}
}

func verdict(action uint32) code { return code{{Code: unix.BPF_RET | unix.BPF_K, K: action}} }

// ifEqual runs body if the loaded word has a value. body must end with a verdict.
func ifEqual(value uint32, body code) code {
	return append(code{{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: value, Jf: uint8(len(body))}}, body...)
}

// ifArgument runs body if some bits of an argument have one of the values, and refuses the call otherwise.
func ifArgument(index, mask uint32, values []uint32, body code) code {
	all := append(load(argumentsOffset+8*index), unix.SockFilter{Code: unix.BPF_ALU | unix.BPF_AND | unix.BPF_K, K: mask})
	for _, value := range values {
		all = append(all, ifEqual(value, body)...)
	}
	return append(all, verdict(refuse)...)
}

// policy has what differs between filters.
type policy struct {
	// connects passes the calls of connect to a broker.
	connects bool
	// landlocked is set if Landlock decides which files can be opened for writing.
	landlocked bool
}

// openRule returns the rule for a call that opens a file. Landlock before Linux 6.2 does not notice O_TRUNC without write access.
func (p policy) openRule(flagsIndex uint32) code {
	if !p.landlocked {
		return ifArgument(flagsIndex, unix.O_ACCMODE|unix.O_TRUNC|unix.O_CREAT, []uint32{unix.O_RDONLY}, verdict(allow))
	}
	modes := []uint32{unix.O_RDONLY, unix.O_WRONLY, unix.O_RDWR, unix.O_WRONLY | unix.O_TRUNC, unix.O_RDWR | unix.O_TRUNC}
	return ifArgument(flagsIndex, unix.O_ACCMODE|unix.O_TRUNC, modes, verdict(allow))
}

func (p policy) filter() code {
	allowed := verdict(allow)
	// A stream socket sends nothing before it is connected, unlike a datagram socket.
	const socketType = 0xf
	localStream := ifArgument(0, allBits, []uint32{unix.AF_UNIX}, ifArgument(1, socketType, []uint32{unix.SOCK_STREAM}, allowed))
	connect := verdict(refuse)
	if p.connects {
		connect = verdict(unix.SECCOMP_RET_USER_NOTIF)
	}
	controls := []uint32{unix.TCGETS, unix.TIOCGWINSZ, unix.TIOCINQ, fionbio, fioclex}
	commands := []uint32{unix.F_DUPFD, unix.F_DUPFD_CLOEXEC, unix.F_GETFD, unix.F_SETFD, unix.F_GETFL, unix.F_SETFL, unix.F_GETLK, unix.F_SETLK, unix.F_SETLKW}
	calls := slices.Concat(
		load(numberOffset),
		ifEqual(unix.SYS_OPENAT, p.openRule(2)),
		ifEqual(unix.SYS_SOCKET, localStream),
		ifEqual(unix.SYS_SOCKETPAIR, localStream),
		ifEqual(unix.SYS_CONNECT, connect),
		ifEqual(unix.SYS_IOCTL, ifArgument(1, allBits, controls, allowed)),
		ifEqual(unix.SYS_FCNTL, ifArgument(1, allBits, commands, allowed)),
		ifEqual(unix.SYS_CLONE, ifArgument(0, newNamespaces, []uint32{0}, allowed)),
		ifEqual(unix.SYS_PRLIMIT64, ifArgument(0, allBits, []uint32{0}, allowed)),
		// Go's scheduler sends this signal, which other programs ignore.
		ifEqual(unix.SYS_TGKILL, ifArgument(2, allBits, []uint32{uint32(unix.SIGURG)}, allowed)),
		p.olderCalls(),
	)
	for _, number := range harmless {
		calls = append(calls, ifEqual(number, allowed)...)
	}
	skipIfNative := code{{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: architecture, Jt: 1}}
	return slices.Concat(load(architectureOffset), skipIfNative, verdict(unknown), calls, verdict(unknown))
}

// installFilter filters the system calls of this thread. If the policy connects, it returns the descriptor for a broker, and otherwise -1.
func installFilter(p policy) (listener int, err error) {
	instructions := p.filter()
	program := unix.SockFprog{Len: uint16(len(instructions)), Filter: &instructions[0]}
	var flags uintptr
	if p.connects {
		flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER
	}
	fd, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags, uintptr(unsafe.Pointer(&program)))
	switch {
	case errno != 0:
		return -1, errno
	case !p.connects:
		return -1, nil
	}
	return int(fd), nil
}
