//go:build linux

package own_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/own"
)

const nobody = 65534

// base returns a folder with a sticky folder tmp, a folder of nobody's, and one that a group can write to.
func base(t *testing.T) string {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("needs root: makes files of another user")
	}
	b := t.TempDir()
	for name, mode := range map[string]fs.FileMode{"tmp": 0o777 | fs.ModeSticky, "home": 0o755, "group": 0o775, "mine": 0o755} {
		must(t, os.Mkdir(filepath.Join(b, name), 0o700))
		must(t, os.Chmod(filepath.Join(b, name), mode))
	}
	must(t, os.Chown(b+"/home", nobody, nobody))
	return b
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Each place is one that another user could change or redirect. The same rule holds on the kernel's file system by path and
// by package fsys.
func TestPlacesThatOthersCouldChange(t *testing.T) {
	b := base(t)
	must(t, os.Mkdir(b+"/tmp/theirs", 0o755))
	must(t, os.Chown(b+"/tmp/theirs", nobody, nobody))
	must(t, os.Mkdir(b+"/tmp/ours", 0o755))
	must(t, os.Symlink(b+"/mine", b+"/tmp/their-link"))
	must(t, os.Lchown(b+"/tmp/their-link", nobody, nobody))
	must(t, os.Symlink(b+"/mine", b+"/tmp/our-link"))
	must(t, os.Symlink("home/x", b+"/mine-to-theirs"))
	must(t, os.WriteFile(b+"/mine/file", nil, 0o600))
	for p, want := range map[string]string{
		"mine/state": "", "tmp/new/state": "", "tmp/ours/state": "", "tmp/our-link/state": "",
		"home/state":           "belongs to uid 65534",
		"home/../mine/state":   "", // cleaned before it is followed, as a shell's cd does
		"group/state":          "can be written by others",
		"tmp/theirs":           "belongs to uid 65534",
		"tmp/theirs/state":     "belongs to uid 65534",
		"tmp/their-link/state": "the symlink",
		"mine-to-theirs":       "belongs to uid 65534",
		"mine/file/state":      "not a directory",
	} {
		for name, places := range map[string]own.Places{"by path": own.Kernel, "by descriptor": own.On(fsys.System("/"))} {
			_, err := own.Gyrum().Resolve(places, filepath.Join(b, "x/..")+"/"+p)
			if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("%s, %s: got %v, want %q", p, name, err, want)
			}
		}
	}
}

// What another user planted under the name of an output gets none of it, and neither stops nor redirects it.
func TestAnOutputIsANewFile(t *testing.T) {
	b := base(t)
	victim := b + "/mine/victim"
	for name, plant := range map[string]func(p string) error{
		"nothing":   func(string) error { return nil },
		"a file":    func(p string) error { return os.WriteFile(p, []byte("planted"), 0o666) },
		"a link":    func(p string) error { return os.Symlink(victim, p) },
		"hard link": func(p string) error { return os.Link(victim, p) },
		"a fifo":    func(p string) error { return syscall.Mkfifo(p, 0o666) },
	} {
		must(t, os.WriteFile(victim, []byte("old"), 0o600))
		p := b + "/tmp/" + name
		must(t, plant(p))
		held, _ := os.OpenFile(p, os.O_RDWR|syscall.O_NONBLOCK, 0)
		if err := os.Lchown(p, nobody, nobody); err != nil && name != "nothing" {
			t.Fatal(err)
		}
		must(t, own.WriteFile(p, []byte("secret")))
		info, err := os.Lstat(p)
		must(t, err)
		if st := info.Sys().(*syscall.Stat_t); info.Mode() != 0o600 || st.Uid != 0 || st.Nlink != 1 {
			t.Errorf("%s: the output is %v of user %d with %d names", name, info.Mode(), st.Uid, st.Nlink)
		}
		if raw, _ := os.ReadFile(victim); string(raw) != "old" {
			t.Errorf("%s: the victim reads %q", name, raw)
		}
		if held != nil {
			raw := make([]byte, 100)
			_ = held.SetReadDeadline(time.Now()) // a named pipe has nothing to read
			if n, _ := held.Read(raw); strings.Contains(string(raw[:n]), "secret") {
				t.Errorf("%s: a descriptor from before reads the output", name)
			}
			held.Close()
		}
		must(t, os.Chown(victim, 0, 0))
	}
	if left, _ := filepath.Glob(b + "/tmp/.*"); len(left) > 0 {
		t.Errorf("left behind: %v", left)
	}
}

func TestInputsOfOthersAreRefused(t *testing.T) {
	b := base(t)
	for name, c := range map[string]struct {
		want  string
		plant func(p string) error
	}{
		"ours":   {"", func(p string) error { return os.WriteFile(p, nil, 0o644) }},
		"theirs": {"belongs to uid 65534", func(p string) error { must(t, os.WriteFile(p, nil, 0o644)); return os.Chown(p, nobody, nobody) }},
		"open":   {"can be written by others", func(p string) error { must(t, os.WriteFile(p, nil, 0o644)); return os.Chmod(p, 0o666) }},
		"a fifo": {"not a regular file", func(p string) error { return syscall.Mkfifo(p, 0o600) }},
		"a link": {"the symlink", func(p string) error { must(t, os.Symlink("ours", p)); return os.Lchown(p, nobody, nobody) }},
		"folder": {"not a regular file", func(p string) error { return os.Mkdir(p, 0o700) }},
	} {
		p := b + "/tmp/" + name
		must(t, c.plant(p))
		f, err := own.Gyrum().OpenFile(p)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.Contains(err.Error(), c.want)) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
		if err == nil {
			f.Close()
		}
	}
	// The file can be exchanged before it is opened, so the open one counts too.
	if err := own.Gyrum().CheckFile("f", fsys.Info{Kind: fsys.KindFile, Mode: 0o600, UID: nobody}); err == nil {
		t.Error("an open file of another user is accepted")
	}
	if f, err := own.Trust(nil).OpenFile(b + "/tmp/theirs"); err != nil {
		t.Errorf("with trust in everybody: %v", err)
	} else {
		f.Close()
	}
	if f, err := (own.Trust{nobody}).OpenFile(b + "/tmp/theirs"); err != nil {
		t.Errorf("of a trusted user: %v", err)
	} else {
		f.Close()
	}
}
