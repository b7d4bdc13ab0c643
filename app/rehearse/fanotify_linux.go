package rehearse

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/system/rootcopy"
)

// recorder notes which unit opens which file of a copy. It uses fanotify's permission events, which hold the opening process until
// they are answered. So even a helper that lives for a millisecond is still in its cgroup when the recorder looks.
type recorder struct {
	events *os.File
	ended  chan struct{}

	mu sync.Mutex
	// cgroups is the path of the copy's root cgroup, as this process sees it.
	cgroups string
	opened  map[string]map[string]bool // paths by unit
	// processes has the unit of each process that has opened something.
	processes map[int32]string
	// lastNews is when a unit last opened a file for the first time.
	lastNews time.Time
	failure  error
}

// newRecorder starts to record. It marks only the overlays that were mounted for the copy. What the copy has as a read-only bind
// mount shares its superblock with the machine, where a stalled recorder would stall every program.
func newRecorder(c *rootcopy.Copy, cgroups string) (*recorder, error) {
	// Without O_NONBLOCK, the kernel's own open of a FIFO for an event would wait for a writer.
	fd, err := unix.FanotifyInit(unix.FAN_CLASS_CONTENT|unix.FAN_CLOEXEC|unix.FAN_NONBLOCK|unix.FAN_UNLIMITED_QUEUE,
		unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC|unix.O_LARGEFILE)
	if err != nil {
		return nil, explainFanotify(err)
	}
	r := &recorder{events: os.NewFile(uintptr(fd), "fanotify"), ended: make(chan struct{}), cgroups: cgroups,
		opened: map[string]map[string]bool{}, processes: map[int32]string{}, lastNews: time.Now()}
	go r.serve()
	for at := range c.Layers {
		err := markOverlay(fd, path.Join(c.Root, at), at)
		// A mount point leaves the copy when the machine removes it, as it does with /run/user/UID after a logout.
		if err != nil && !errors.Is(err, unix.ENOENT) {
			r.stop()
			return nil, err
		}
	}
	return r, nil
}

// explainFanotify returns what an error of fanotify means for the user.
func explainFanotify(err error) error {
	switch {
	case errors.Is(err, unix.ENOSYS):
		return errors.New("the kernel or the container lacks fanotify (CONFIG_FANOTIFY)")
	case errors.Is(err, unix.EINVAL):
		return errors.New("the kernel lacks fanotify's permission events (CONFIG_FANOTIFY_ACCESS_PERMISSIONS)")
	case errors.Is(err, unix.EPERM):
		return errors.New("the kernel refuses fanotify here, as it does in most containers")
	}
	return fmt.Errorf("fanotify: %w", err)
}

// markOverlay asks for the opens of the file system at inCopy. It refuses anything but an overlay other than the machine's own at live.
func markOverlay(group int, inCopy, live string) error {
	fd, err := unix.Open(inCopy, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("open %s in the copy: %w", live, err)
	}
	defer unix.Close(fd)
	var kind unix.Statfs_t
	var ofCopy, ofMachine unix.Stat_t
	if err := errors.Join(unix.Fstatfs(fd, &kind), unix.Fstat(fd, &ofCopy)); err != nil {
		return fmt.Errorf("examine %s in the copy: %w", live, err)
	}
	shared := unix.Stat(live, &ofMachine) == nil && ofMachine.Dev == ofCopy.Dev
	if kind.Type != unix.OVERLAYFS_SUPER_MAGIC || shared {
		return fmt.Errorf("the copy has no file system of its own at %s", live)
	}
	if err := unix.FanotifyMark(group, unix.FAN_MARK_ADD|unix.FAN_MARK_FILESYSTEM, unix.FAN_OPEN_PERM, fd, ""); err != nil {
		return explainFanotify(err)
	}
	return nil
}

// stop ends the recording. The kernel allows the opens that are still waiting.
func (r *recorder) stop() {
	r.events.Close()
	<-r.ended
}

func (r *recorder) serve() {
	defer close(r.ended)
	buffer := make([]byte, 4096)
	for {
		n, err := r.events.Read(buffer)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		if err != nil { // the kernel could not open one event's file, and has refused that open itself
			r.mu.Lock()
			r.failure = err
			r.mu.Unlock()
			continue
		}
		for rest := buffer[:n]; len(rest) > 0; {
			var event unix.FanotifyEventMetadata
			if _, err := binary.Decode(rest, binary.NativeEndian, &event); err != nil {
				break
			}
			r.answer(event)
			rest = rest[event.Event_len:]
		}
	}
}

// answer notes an open and allows it.
func (r *recorder) answer(event unix.FanotifyEventMetadata) {
	if event.Fd < 0 {
		return
	}
	defer unix.Close(int(event.Fd))
	r.note(event.Pid, int(event.Fd))
	allow, _ := binary.Append(nil, binary.NativeEndian, unix.FanotifyResponse{Fd: event.Fd, Response: unix.FAN_ALLOW}) // it has a fixed size
	_, _ = r.events.Write(allow)                                                                                       // the process may have been killed meanwhile
}

func (r *recorder) note(pid int32, fd int) {
	var st unix.Stat_t
	if unix.Fstat(fd, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return
	}
	unit := serviceIn(strings.TrimPrefix(cgroupOf(fmt.Sprint(pid)), r.cgroups))
	// The file is in another mount namespace, so the link has its path from the root of that namespace.
	name, err := os.Readlink(fmt.Sprint("/proc/self/fd/", fd))
	if unit == "" || err != nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.processes[pid] = unit
	if r.opened[unit] == nil {
		r.opened[unit] = map[string]bool{}
	}
	if !r.opened[unit][name] {
		r.opened[unit][name] = true
		r.lastNews = time.Now()
	}
}

// busy reports whether a unit has opened a new file within some time, or one of the processes is running or waiting for a disk.
func (r *recorder) busy(quiet time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.lastNews) < quiet {
		return true
	}
	for pid := range r.processes {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			delete(r.processes, pid)
			continue
		}
		state := stat[bytes.LastIndexByte(stat, ')')+1:]
		if bytes.HasPrefix(state, []byte(" R")) || bytes.HasPrefix(state, []byte(" D")) {
			return true
		}
	}
	return false
}

// cgroupOf returns the path of a process in the unified hierarchy, or "" if the process has ended.
func cgroupOf(pid string) string {
	raw, _ := os.ReadFile("/proc/" + pid + "/cgroup")
	_, rest, _ := strings.Cut(string(raw), "0::")
	return firstLine(rest)
}

// serviceIn returns the outermost service in the path of a cgroup, or "".
func serviceIn(cgroup string) string {
	for name := range strings.SplitSeq(cgroup, "/") {
		if strings.HasSuffix(name, ".service") {
			return strings.TrimPrefix(name, "_") // systemd escapes names that the kernel uses
		}
	}
	return ""
}
