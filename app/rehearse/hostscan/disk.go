// Package hostscan reads the state of a system, or of a rehearsal copy, and describes how two states differ.
package hostscan

import (
	"crypto/sha256"
	"fmt"
	"hash"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/sys/unix"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// The kinds of entries.
const (
	Absent    = ""
	Regular   = "file"
	Directory = "directory"
	Symlink   = "symlink"
	Special   = "special file"
)

// Entry describes what is at a path.
type Entry struct {
	Kind, Mode, Target string
	Digest, Xattrs     string
	UID, GID           uint32
	Size, Modified     int64
	// Opaque is set for a directory that replaced the machine's, and so hides its entries.
	Opaque bool
}

// State is what distinguishes a copy from the machine. A path that Files lacks is as on the machine.
type State struct {
	Files map[string]Entry
	Facts inventory.Facts
}

// PackageFiles describes the files of the package database.
var PackageFiles = rehearse.Packages().Layout()

// ReadText returns the content of a file, or "" if it cannot be read.
func ReadText(path string) string {
	raw, _ := os.ReadFile(path)
	return string(raw)
}

// Volatile matches paths that are examined only if a task names them.
var Volatile = lazy.Regexp(
	`^/(run|proc|sys|dev|gyrum-rehearsal|var/(lib|cache)/gyrum|etc/gyrum)(/|$)`,
	`^/(var/)?tmp/(systemd-private-|ansible(\.|-tmp-|_.*_payload)|\.\w+-unix)`, `^/var/log/journal(/|$)`,
	`^/var/lib/(apt|ucf|sudo|systemd/(timers|catalog|deb-systemd[^/]*))(/|$)`, `^/var/cache/(apt|debconf|man|ldconfig)(/|$)`,
	PackageFiles.Bookkeeping,
	`^/etc/((passwd|group|shadow|gshadow)-?|sub[ug]id-|\.pwd\.lock|ld\.so\.cache|machine-id)$`, // accounts are compared as facts
	`/(\.ansible|\.ansible_async|__pycache__)(/|$)`, `\.\d+\.\d{4}-\d\d-\d\d@\d\d:\d\d:\d\d~$`,
)

// Keys returns the keys of all maps, sorted.
func Keys[M ~map[string]V, V any](all ...M) []string {
	var found []string
	for _, m := range all {
		found = slices.AppendSeq(found, maps.Keys(m))
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// Parents returns the directories above a path, the nearest first, without the root.
func Parents(path string) (dirs []string) {
	for dir := filepath.Dir(path); len(dir) > 1; dir = filepath.Dir(dir) {
		dirs = append(dirs, dir)
	}
	return dirs
}

func ReadEntry(path string) Entry {
	var st unix.Stat_t
	if unix.Lstat(path, &st) != nil {
		return Entry{}
	}
	e := Entry{Kind: Special, Mode: fmt.Sprintf("%04o", st.Mode&0o7777), UID: st.Uid, GID: st.Gid, Xattrs: xattrs(path)}
	switch st.Mode & unix.S_IFMT {
	case unix.S_IFDIR:
		e.Kind = Directory
	case unix.S_IFLNK:
		e.Kind, e.Modified = Symlink, st.Mtim.Nano()
		e.Target, _ = os.Readlink(path) // empty if it vanished
	case unix.S_IFREG:
		e.Kind, e.Size, e.Modified, e.Digest = Regular, st.Size, st.Mtim.Nano(), digest(path)
	}
	return e
}

// digest returns "" for a file that cannot be read.
func digest(path string) string { return hashFile(path, sha256.New()) }

// hashBuffers spares each file the buffer that os.File.WriteTo would allocate.
var hashBuffers = sync.Pool{New: func() any { return new([32 << 10]byte) }}

func hashFile(path string, sum hash.Hash) string {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()

	buffer := hashBuffers.Get().(*[32 << 10]byte)
	defer hashBuffers.Put(buffer)
	if _, err := io.CopyBuffer(sum, struct{ io.Reader }{f}, buffer[:]); err != nil {
		return ""
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// xattrs returns the extended attributes, which include ACLs and capabilities, in a comparable form.
func xattrs(path string) string {
	if n, _ := unix.Llistxattr(path, nil); n <= 0 {
		return ""
	}
	buf := make([]byte, 64<<10)
	n, _ := unix.Llistxattr(path, buf)
	var all []string
	for name := range strings.SplitSeq(string(buf[:max(n, 0)]), "\x00") {
		if n, err := unix.Lgetxattr(path, name, buf); err == nil && name != "security.selinux" {
			all = append(all, fmt.Sprintf("%s=%x", name, buf[:n]))
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// Scanner follows the changes in a copy. It walks only the upper layers, so its cost does not depend on the size of the machine.
type Scanner struct {
	layers map[string]string
	stamps map[string]stamp
	files  map[string]Entry
}

// NewScanner returns a scanner for the upper layers of a copy, by mount point.
func NewScanner(layers map[string]string) *Scanner { return &Scanner{layers: layers} }

// ChangeTime returns the ctime, in nanoseconds, that a path had at the last scan.
func (s *Scanner) ChangeTime(path string) int64 { return s.stamps[path].changed }

// ChangeTime returns the ctime of a path in nanoseconds.
func ChangeTime(path string) int64 { return stampOf(path).changed }

type stamp struct {
	inode         uint64
	size, changed int64
}

func stampOf(path string) stamp {
	var st unix.Stat_t
	_ = unix.Lstat(path, &st) // the zero stamp means absent
	return stamp{st.Ino, st.Size, st.Ctim.Nano()}
}

// Scan returns the entries that changed since the last call.
func (s *Scanner) Scan() map[string]Entry {
	changed, stamps := map[string]Entry{}, map[string]stamp{}
	if s.files == nil {
		s.files = map[string]Entry{}
	}
	for at, upper := range s.layers {
		_ = filepath.WalkDir(upper, func(name string, d fs.DirEntry, err error) error {
			path := filepath.Join(at, name[len(upper):])
			old, known := s.stamps[path]
			if err != nil || !known && Volatile().MatchString(path) { // an error means that it vanished
				if d != nil && d.IsDir() {
					return fs.SkipDir
				}
				return nil
			}
			if stamps[path] = stampOf(name); stamps[path] != old {
				e := ReadEntry(path)
				n, _ := unix.Lgetxattr(name, "trusted.overlay.opaque", nil)
				e.Opaque = n > 0
				s.note(changed, path, e)
			}
			return nil
		})
	}
	for path := range s.stamps {
		if _, still := stamps[path]; !still {
			s.note(changed, path, ReadEntry(path))
		}
	}
	s.stamps = stamps
	return changed
}

func (s *Scanner) note(changed map[string]Entry, path string, e Entry) {
	if !utf8.ValidString(path) && e.Kind != Absent { // neither JSON nor a manifest can name it
		e.Kind = Special
	}
	if old, known := s.files[path]; !known || old != e {
		changed[path], s.files[path] = e, e
	}
}

// Final returns the entries of all changed paths and of the named ones.
func (s *Scanner) Final(named []string) map[string]Entry {
	s.Scan()
	for _, path := range named {
		if _, known := s.files[path]; !known {
			s.files[path] = ReadEntry(path)
		}
	}
	return s.files
}

// AddHidden records as absent what the machine has below an opaque directory. It runs outside the copy.
func (s State) AddHidden() {
	for _, dir := range Keys(s.Files) {
		if s.Files[dir].Kind != Directory || !s.Files[dir].Opaque && !slices.ContainsFunc(Parents(dir), func(p string) bool { return s.Files[p].Opaque }) {
			continue
		}
		entries, _ := os.ReadDir(dir) // the machine need not have it
		for _, e := range entries {
			path := filepath.Join(dir, e.Name())
			if _, known := s.Files[path]; !known && !Volatile().MatchString(path) {
				s.Files[path] = Entry{}
			}
		}
	}
}

// At returns the entry of a path in the copy.
func (s State) At(path string, machine func(string) Entry) Entry {
	if e, known := s.Files[path]; known {
		return e
	}
	for _, dir := range Parents(path) {
		if e, known := s.Files[dir]; known && e.Kind != Directory {
			return Entry{}
		}
	}
	return machine(path)
}

// Owners returns the user and the group of an entry, by name if they have one.
func (s State) Owners(e Entry) (user, group string) {
	return s.Facts.UserName(e.UID), s.Facts.GroupName(e.GID)
}

// ServiceFiles returns a function that reports whether a running service may have written a path: the service has it open,
// or has its working directory, or its user's files, there.
func ServiceFiles() func(string, Entry) bool {
	open, users := map[string]bool{}, map[uint32]bool{}
	var dirs []string
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, p := range processes {
		status, _ := os.ReadFile(p + "/status")
		_, ids, _ := strings.Cut(string(status), "\nUid:")
		var uid uint32
		if _, err := fmt.Sscan(ids, &uid); err != nil {
			continue // it has exited
		}
		users[uid] = uid != 0
		if dir, _ := os.Readlink(p + "/cwd"); uid != 0 && ServiceData().MatchString(dir) {
			dirs = append(dirs, dir)
		}
		descriptors, _ := filepath.Glob(p + "/fd/*")
		for _, fd := range descriptors {
			if info, err := os.Lstat(fd); err == nil && info.Mode()&0o200 != 0 {
				target, _ := os.Readlink(fd)
				open[target] = true
			}
		}
	}
	return func(path string, e Entry) bool {
		return !subpath.Within(path, crontab.UserDir) && (open[path] || users[e.UID] && ServiceData().MatchString(path) ||
			slices.ContainsFunc(dirs, func(dir string) bool { return subpath.Within(path, dir) }))
	}
}

var (
	// ServiceData matches the directory in which one service keeps its data.
	ServiceData = lazy.Regexp(`^/var/(lib|spool|mail)/[^/]+`)
	// Transient matches logs, caches and temporary files.
	Transient = lazy.Regexp(`^/(tmp|var/(tmp|log|cache|backups))/`)
)
