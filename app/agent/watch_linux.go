package agent

import (
	"errors"
	"fmt"
	"os"
	"path"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"
)

// changes are the events that are watched for. A file that is written to counts when its writer closes it.
const changes = unix.IN_ATTRIB | unix.IN_CLOSE_WRITE | unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVED_FROM | unix.IN_MOVED_TO

// watcher reports changes of files. Its functions are called one after another, and must return soon.
type watcher struct {
	file    *os.File // the queue of inotify(7)
	queue   syscall.RawConn
	lost    func(why string)
	folders map[int32]*watchedFolder
	byPath  map[string]*watchedFolder // nil for a directory that does not exist
	err     error
	ended   chan struct{}
}

// watchedFolder is a watched directory.
type watchedFolder struct {
	path string
	// entries has what a change of an entry calls, by the entry's name, and every what a change of any entry calls.
	entries map[string][]func()
	every   []func()
	// steps has the entries that lead to other watched paths.
	steps map[string]bool
	// trees are the watched trees that the directory belongs to.
	trees map[*tree]bool
}

// tree is a directory that is watched with everything below it.
type tree struct{ changed func() }

// newWatcher returns a watcher. It calls lost when changes may have been missed, or when a
// directory on the way to a watched path was replaced. After that, make a new watcher and look at
// everything.
func newWatcher(lost func(why string)) (*watcher, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("files cannot be watched: %w", err)
	}
	file := os.NewFile(uintptr(fd), "inotify")
	queue, err := file.SyscallConn()
	if err != nil {
		return nil, fmt.Errorf("files cannot be watched: %w", err)
	}
	return &watcher{file: file, queue: queue, lost: lost, folders: map[int32]*watchedFolder{}, byPath: map[string]*watchedFolder{}}, nil
}

// Path calls changed when a file or a directory is changed, created, replaced or removed. Call it before Start.
func (w *watcher) Path(p string, changed func()) {
	dir, name := path.Split(path.Clean(p))
	if f := w.reach(path.Clean(dir)); f != nil && name != "" {
		f.entries[name] = append(f.entries[name], changed)
	}
}

// Entries calls changed when any entry of a directory is changed, created, replaced or removed. Call it before Start.
func (w *watcher) Entries(dir string, changed func()) {
	if f := w.reach(path.Clean(dir)); f != nil {
		f.every = append(f.every, changed)
	}
}

// Tree calls changed when anything below a directory changes, apart from what is in directories whose name begins with a dot. Call it
// before Start.
func (w *watcher) Tree(dir string, changed func()) {
	if f := w.reach(path.Clean(dir)); f != nil {
		w.grow(f, &tree{changed})
	}
}

// grow adds a directory and those below it to a tree.
func (w *watcher) grow(f *watchedFolder, t *tree) {
	f.trees[t] = true
	entries, _ := os.ReadDir(f.path) // if it has gone, there was an event
	for _, e := range entries {
		if e.IsDir() {
			w.growInto(path.Join(f.path, e.Name()), t)
		}
	}
}

func (w *watcher) growInto(dir string, t *tree) {
	if strings.HasPrefix(path.Base(dir), ".") {
		return
	}
	if f := w.add(dir); f != nil && !f.trees[t] {
		w.grow(f, t)
	}
}

// reach watches a directory and the way to it. It returns nil if the directory does not exist. lost is called when it does.
func (w *watcher) reach(dir string) *watchedFolder {
	if f, known := w.byPath[dir]; known {
		return f
	}
	w.byPath[dir] = nil
	if dir != "/" {
		parent := w.reach(path.Dir(dir))
		if parent == nil {
			return nil
		}
		parent.steps[path.Base(dir)] = true
	}
	f := w.add(dir)
	w.byPath[dir] = f
	return f
}

// add watches a directory. Two paths can lead to the same one.
func (w *watcher) add(dir string) *watchedFolder {
	var wd int
	var err error
	if closed := w.queue.Control(func(fd uintptr) { wd, err = unix.InotifyAddWatch(int(fd), dir, changes|unix.IN_ONLYDIR) }); closed != nil {
		return nil
	}
	switch {
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ENOTDIR):
		return nil
	case errors.Is(err, unix.ENOSPC):
		w.err = errors.New("the inotify watch limit was reached; raise fs.inotify.max_user_watches with sysctl")
		return nil
	case err != nil:
		w.err = fmt.Errorf("%s cannot be watched: %w", dir, err)
		return nil
	}
	f := w.folders[int32(wd)]
	if f == nil {
		f = &watchedFolder{path: dir, entries: map[string][]func(){}, steps: map[string]bool{}, trees: map[*tree]bool{}}
		w.folders[int32(wd)] = f
	}
	return f
}

// Start begins to report changes, also those since the paths were added. The error says why some paths are not watched.
func (w *watcher) Start() error {
	w.ended = make(chan struct{})
	go w.run()
	return w.err
}

// Close ends the reports.
func (w *watcher) Close() {
	w.file.Close()
	if w.ended != nil {
		<-w.ended
	}
}

func (w *watcher) run() {
	defer close(w.ended)
	buffer := make([]byte, 64<<10)
	for {
		n, err := w.file.Read(buffer)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		if err != nil {
			w.lost("the kernel no longer reports changes of files: " + err.Error())
			return
		}
		for rest := buffer[:n]; len(rest) >= unix.SizeofInotifyEvent; {
			event := (*unix.InotifyEvent)(unsafe.Pointer(&rest[0]))
			end := unix.SizeofInotifyEvent + int(event.Len)
			w.report(event, strings.TrimRight(string(rest[unix.SizeofInotifyEvent:end]), "\x00"))
			rest = rest[end:]
		}
	}
}

func (w *watcher) report(event *unix.InotifyEvent, name string) {
	f := w.folders[event.Wd]
	switch {
	case event.Mask&unix.IN_Q_OVERFLOW != 0:
		w.lost("the inotify queue overflowed")
		return
	case f == nil || name == "" && event.Mask&(unix.IN_IGNORED|unix.IN_UNMOUNT) == 0:
		return // the parent directory reports the same
	case event.Mask&unix.IN_UNMOUNT != 0:
		w.lost(f.path + " was unmounted")
		return
	case event.Mask&unix.IN_IGNORED != 0:
		delete(w.folders, event.Wd)
		return
	}
	appeared := event.Mask&(unix.IN_CREATE|unix.IN_MOVED_TO) != 0
	if f.steps[name] && (appeared || event.Mask&(unix.IN_DELETE|unix.IN_MOVED_FROM) != 0) {
		w.lost(path.Join(f.path, name) + " is another directory now")
	}
	for _, changed := range f.entries[name] {
		changed()
	}
	for _, changed := range f.every {
		changed()
	}
	for t := range f.trees {
		t.changed()
		if appeared && event.Mask&unix.IN_ISDIR != 0 {
			w.growInto(path.Join(f.path, name), t)
		}
	}
}
