package ansiblerun

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"golang.org/x/sys/unix"
)

// The kinds of entries.
const (
	absent    = ""
	regular   = "file"
	directory = "directory"
	symlink   = "symlink"
	special   = "special file"
)

// entry describes what is at a path.
type entry struct {
	Kind, Mode, Target string
	Digest, Xattrs     string
	UID, GID           uint32
	Size, Modified     int64
	// Opaque is set for a directory that replaced the machine's, and so hides its entries.
	Opaque bool
}

// state is what distinguishes a copy from the machine. A path that Files lacks is as on the machine.
type state struct {
	Files map[string]entry
	Facts facts
}

// pattern compiles the alternatives on first use.
func pattern(alternatives ...string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(strings.Join(alternatives, "|")) })
}

// volatile matches paths that are examined only if a task names them.
var volatile = pattern(
	`^/(run|proc|sys|dev|gyrum-rehearsal|var/(lib|cache)/gyrum|etc/gyrum)(/|$)`,
	`^/(var/)?tmp/(systemd-private-|ansible(\.|-tmp-|_.*_payload)|\.\w+-unix)`, `^/var/log/journal(/|$)`,
	`^/var/lib/(apt|ucf|sudo|systemd/(timers|catalog|deb-systemd[^/]*))(/|$)`, `^/var/cache/(apt|debconf|man|ldconfig)(/|$)`,
	packageFiles.Bookkeeping,
	`^/etc/((passwd|group|shadow|gshadow)-?|sub[ug]id-|\.pwd\.lock|ld\.so\.cache|machine-id)$`, // accounts are compared as facts
	`/(\.ansible|\.ansible_async|__pycache__)(/|$)`, `\.\d+\.\d{4}-\d\d-\d\d@\d\d:\d\d:\d\d~$`,
)

// within reports whether path is dir or below it.
func within(path, dir string) bool { return path == dir || strings.HasPrefix(path, dir+"/") }

// parents returns the directories above a path, the nearest first, without the root.
func parents(path string) (dirs []string) {
	for dir := filepath.Dir(path); len(dir) > 1; dir = filepath.Dir(dir) {
		dirs = append(dirs, dir)
	}
	return dirs
}

func readEntry(path string) entry {
	var st unix.Stat_t
	if unix.Lstat(path, &st) != nil {
		return entry{}
	}
	e := entry{Kind: special, Mode: fmt.Sprintf("%04o", st.Mode&0o7777), UID: st.Uid, GID: st.Gid, Xattrs: xattrs(path)}
	switch st.Mode & unix.S_IFMT {
	case unix.S_IFDIR:
		e.Kind = directory
	case unix.S_IFLNK:
		e.Kind, e.Modified = symlink, st.Mtim.Nano()
		e.Target, _ = os.Readlink(path) // empty if it vanished
	case unix.S_IFREG:
		e.Kind, e.Size, e.Modified, e.Digest = regular, st.Size, st.Mtim.Nano(), digest(path)
	}
	return e
}

// digest returns "" for a file that cannot be read.
func digest(path string) string {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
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

// scanner follows the changes in a copy. It walks only the upper layers, so its cost does not depend on the size of the machine.
type scanner struct {
	layers map[string]string
	stamps map[string]stamp
	files  map[string]entry
}

type stamp struct {
	inode         uint64
	size, changed int64
}

func stampOf(path string) stamp {
	var st unix.Stat_t
	_ = unix.Lstat(path, &st) // the zero stamp means absent
	return stamp{st.Ino, st.Size, st.Ctim.Nano()}
}

// scan returns the entries that changed since the last call.
func (s *scanner) scan() map[string]entry {
	changed, stamps := map[string]entry{}, map[string]stamp{}
	if s.files == nil {
		s.files = map[string]entry{}
	}
	for at, upper := range s.layers {
		_ = filepath.WalkDir(upper, func(name string, d fs.DirEntry, err error) error {
			path := filepath.Join(at, name[len(upper):])
			old, known := s.stamps[path]
			if err != nil || !known && volatile().MatchString(path) { // an error means that it vanished
				if d != nil && d.IsDir() {
					return fs.SkipDir
				}
				return nil
			}
			if stamps[path] = stampOf(name); stamps[path] != old {
				e := readEntry(path)
				n, _ := unix.Lgetxattr(name, "trusted.overlay.opaque", nil)
				e.Opaque = n > 0
				s.note(changed, path, e)
			}
			return nil
		})
	}
	for path := range s.stamps {
		if _, still := stamps[path]; !still {
			s.note(changed, path, readEntry(path))
		}
	}
	s.stamps = stamps
	return changed
}

func (s *scanner) note(changed map[string]entry, path string, e entry) {
	if !utf8.ValidString(path) && e.Kind != absent { // neither JSON nor a manifest can name it
		e.Kind = special
	}
	if old, known := s.files[path]; !known || old != e {
		changed[path], s.files[path] = e, e
	}
}

// final returns the entries of all changed paths and of the named ones.
func (s *scanner) final(named []string) map[string]entry {
	s.scan()
	for _, path := range named {
		if _, known := s.files[path]; !known {
			s.files[path] = readEntry(path)
		}
	}
	return s.files
}

// addHidden records as absent what the machine has below an opaque directory. It runs outside the copy.
func (s state) addHidden() {
	for _, dir := range keys(s.Files) {
		if s.Files[dir].Kind != directory || !s.Files[dir].Opaque && !slices.ContainsFunc(parents(dir), func(p string) bool { return s.Files[p].Opaque }) {
			continue
		}
		entries, _ := os.ReadDir(dir) // the machine need not have it
		for _, e := range entries {
			path := filepath.Join(dir, e.Name())
			if _, known := s.Files[path]; !known && !volatile().MatchString(path) {
				s.Files[path] = entry{}
			}
		}
	}
}

// at returns the entry of a path in the copy.
func (s state) at(path string, machine func(string) entry) entry {
	if e, known := s.Files[path]; known {
		return e
	}
	for _, dir := range parents(path) {
		if e, known := s.Files[dir]; known && e.Kind != directory {
			return entry{}
		}
	}
	return machine(path)
}

// owners returns the user and the group of an entry, by name if they have one.
func (s state) owners(e entry) (user, group string) {
	return s.Facts.accountName("user", strconv.Itoa(int(e.UID))), s.Facts.accountName("group", strconv.Itoa(int(e.GID)))
}

// serviceFiles returns a function that reports whether a running service may have written a path: the service has it open,
// or has its working directory, or its user's files, there.
func serviceFiles() func(string, entry) bool {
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
		if dir, _ := os.Readlink(p + "/cwd"); uid != 0 && serviceData().MatchString(dir) {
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
	return func(path string, e entry) bool {
		return !within(path, crontabs) && (open[path] || users[e.UID] && serviceData().MatchString(path) ||
			slices.ContainsFunc(dirs, func(dir string) bool { return within(path, dir) }))
	}
}

const crontabs = "/var/spool/cron/crontabs"

var (
	// serviceData matches the directory in which one service keeps its data.
	serviceData = pattern(`^/var/(lib|spool|mail)/[^/]+`)
	// tempfile matches the random paths that the module tempfile creates.
	tempfile = pattern(`/tmp/ansible\.\w{8}`)
	// transient matches logs, caches and temporary files.
	transient = pattern(`^/(tmp|var/(tmp|log|cache|backups))/`)
)
