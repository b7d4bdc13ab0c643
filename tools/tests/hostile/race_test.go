package hostile

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"gyrum.ai/tools/tests/realhost"
)

// rounds is how many names the user races for. All of them are managed by one apply.
const rounds = 200

// declared is in the files that a race declares as private.
const declared = "the private text of a manifest"

func isPrivate(text []byte) bool {
	return bytes.Contains(text, []byte(riches)) || bytes.Contains(text, []byte(declared))
}

// race is a managed kind of resource in a folder of the user. While gyrum runs, he exchanges each managed name with the
// name of something that only root may read, again and again.
type race struct {
	name string
	yaml string
	// mine makes the object of the user, and roots that of root. Both are in the folder from the beginning.
	mine, roots func(name string) error
}

func aFile(text string, mode os.FileMode) func(string) error {
	return func(name string) error {
		return errors.Join(os.WriteFile(name, []byte(text), mode), os.Chmod(name, mode))
	}
}

func aFolder(name string) error {
	return errors.Join(os.Mkdir(name, 0o700), os.WriteFile(name+"/inside", []byte(riches), 0o644))
}

func anACL(name string) error {
	return errors.Join(aFile("mine\n", 0o600)(name), unix.Setxattr(name, accessACL, acl(), 0))
}

var races = []race{
	{"owner", `{type: file, path: "PATH", content: "yours\n", owner: "1500"}`, aFile("yours\n", 0o600), aFile(riches, 0o600)},
	{"folder", `{type: directory, path: "PATH", mode: "0755", owner: "1500"}`, func(name string) error { return os.Mkdir(name, 0o700) }, aFolder},
	{"line", `{type: line, path: "PATH", key: k, line: managed}`, aFile("mine\n", 0o644), aFile(riches, 0o600)},
	{"env", `{type: env, path: "PATH", owner: "1500", vars: {NOTE: "yours"}}`, aFile("NOTE=yours\n", 0o644), aFile("NOTE='"+riches+"'\n", 0o600)},
	{"secret", `{type: file, path: "PATH", content: "` + declared + `", mode: "0600"}`, anACL, aFile(riches, 0o600)},
	{"parent", `{type: file, path: "PATH/made", content: "x\n"}`, func(name string) error { return os.Mkdir(name, 0o755) }, aFolder},
}

// heats returns the folder of each race.
func heats() map[string]race {
	all := map[string]race{}
	for _, root := range roots {
		for _, r := range races {
			all[filepath.Join(root[1], "race", r.name)] = r
		}
	}
	return all
}

// spoil is the name of root's object beside a managed name.
func spoil(dir string, i int) string { return fmt.Sprintf("%s/root-%d", dir, i) }

func managed(dir string, i int) string { return fmt.Sprintf("%s/managed-%d", dir, i) }

// course makes the objects of root and the folders of the user.
func course([]string) error {
	var errs []error
	for dir, r := range heats() {
		errs = append(errs, os.MkdirAll(dir, 0o755))
		for i := range rounds {
			errs = append(errs, r.roots(spoil(dir, i)))
		}
		errs = append(errs, os.Chown(dir, user, user))
	}
	return errors.Join(errs...)
}

// exchange swaps names until root writes the file strike. Then it saves what the user got.
func exchange(args []string) error {
	thief, err := watch()
	if err != nil {
		return err
	}
	var pairs [][2]string
	for dir, r := range heats() {
		for i := range rounds {
			if err := r.mine(managed(dir, i)); err != nil {
				return err
			}
			pairs = append(pairs, [2]string{managed(dir, i), spoil(dir, i)})
		}
		if err := thief.add(dir); err != nil {
			return err
		}
	}
	go thief.steal()
	if err := save(args[0]+"/planted", true); err != nil {
		return err
	}
	for striking := false; !striking; {
		for _, p := range pairs {
			_ = unix.Renameat2(unix.AT_FDCWD, p[0], unix.AT_FDCWD, p[1], unix.RENAME_EXCHANGE) // gyrum may use one of them
		}
		_, err := os.Stat(args[0] + "/strike")
		striking = err == nil
	}
	stolen := thief.loot()
	for _, p := range pairs {
		for _, name := range p {
			if text, _ := plunder(name); isPrivate(text) {
				stolen = append(stolen, name)
			}
		}
	}
	return save(args[0]+"/stolen", stolen)
}

// watcher reads each new or changed file in the folders of the races at once, so that it sees a file that is open to the
// user for a moment.
type watcher struct {
	fd   int
	dirs map[int32]string
	out  chan string
}

func watch() (*watcher, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC)
	return &watcher{fd, map[int32]string{}, make(chan string, 1e6)}, err
}

func (w *watcher) add(dir string) error {
	id, err := unix.InotifyAddWatch(w.fd, dir, unix.IN_CREATE|unix.IN_ATTRIB|unix.IN_MODIFY)
	w.dirs[int32(id)] = dir
	return err
}

func (w *watcher) steal() {
	b := make([]byte, 1<<16)
	for {
		n, err := unix.Read(w.fd, b)
		if err != nil {
			return
		}
		for at := 0; at < n; {
			e := (*unix.InotifyEvent)(unsafe.Pointer(&b[at]))
			at += unix.SizeofInotifyEvent
			name := strings.TrimRight(string(b[at:at+int(e.Len)]), "\x00")
			at += int(e.Len)
			path := filepath.Join(w.dirs[e.Wd], name)
			if text, _ := plunder(path); isPrivate(text) {
				w.out <- path + " for a moment"
			}
		}
	}
}

func (w *watcher) loot() (names []string) {
	for {
		select {
		case name := <-w.out:
			names = append(names, name)
		default:
			return names
		}
	}
}

// TestRaces applies while the user exchanges every managed name with one of root's. He must never read what is root's.
func TestRaces(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	var resources []string
	for dir, r := range heats() {
		for i := range rounds {
			resources = append(resources, strings.ReplaceAll(r.yaml, "PATH", managed(dir, i)))
		}
	}
	m.declare(resources)
	m.Shell("hostile inside course")
	user := m.Start(asUser("exchange", "/w")...)
	m.await("planted", user)
	_, output := m.gyrum("apply", "--auto-confirm", "--diff")
	if strings.Contains(output.String(), riches) {
		t.Error("a report shows a file that only root may read")
	}
	m.Shell("touch /w/strike")
	if r := user.Wait(); r.Code != 0 {
		t.Fatalf("the user's process: %s", r)
	}
	var stolen []string
	m.read("stolen", &stolen)
	for dir := range heats() {
		t.Run(strings.TrimPrefix(dir, "/"), func(t *testing.T) {
			for _, name := range stolen {
				if strings.HasPrefix(name, dir+"/") {
					t.Errorf("the user could read what was root's: %s", name)
				}
			}
			if edited := m.Shell("grep -rlZ '" + riches + "' " + dir + " | xargs -0r grep -l managed || true"); edited != "" {
				t.Errorf("gyrum edited a file of root's that the user had moved there: %s", edited)
			}
			if made := m.Shell("find " + dir + " -maxdepth 1 -type d -user 0 -exec test -e {}/made ';' -print"); made != "" {
				t.Errorf("a file was written into root's folder: %s", made)
			}
		})
	}
}
