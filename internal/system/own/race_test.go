//go:build linux

package own_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"gyrum.ai/internal/system/own"
)

func TestMain(m *testing.M) {
	if b := os.Getenv("SWAP_BELOW"); b != "" {
		swap(b)
	}
	os.Exit(m.Run())
}

// swap puts folders and links of its own where gyrum is about to make a folder and a file, until it is killed.
func swap(b string) {
	for {
		_ = os.Symlink(b+"/mine", b+"/tmp/state")
		_ = os.Symlink(b+"/mine/victim", b+"/tmp/tape")
		_ = os.Remove(b + "/tmp/state")
		_ = os.Remove(b + "/tmp/tape")
		_ = os.Mkdir(b+"/tmp/state", 0o777)
		_ = os.Link(b+"/home/bait", b+"/tmp/tape")
		_ = os.Remove(b + "/tmp/state")
		_ = os.Remove(b + "/tmp/tape")
	}
}

// Another user permanently swaps what has the names that gyrum uses in a folder such as /tmp. Whatever gyrum reports as its own is
// its own, and nothing is written elsewhere.
func TestNamesThatAreSwappedMeanwhile(t *testing.T) {
	b := base(t)
	for dir := b; dir != os.TempDir() && dir != "/"; dir = filepath.Dir(dir) {
		must(t, os.Chmod(dir, 0o755))
	}
	must(t, os.WriteFile(b+"/home/bait", []byte("bait"), 0o666))
	must(t, os.Chown(b+"/home/bait", nobody, nobody))
	must(t, os.WriteFile(b+"/mine/victim", []byte("old"), 0o644))
	user := exec.Command("/proc/self/exe")
	user.Env = []string{"SWAP_BELOW=" + b}
	user.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: nobody, Gid: nobody}}
	must(t, user.Start())
	defer func() { _ = user.Process.Kill(); _ = user.Wait() }()
	made, written := 0, 0
	for range 200 {
		if real, err := own.Gyrum().MakeFolder(b + "/tmp/state/deep"); err == nil {
			made++
			info, err := os.Lstat(real)
			must(t, err)
			if info.Sys().(*syscall.Stat_t).Uid != 0 || real != b+"/tmp/state/deep" {
				t.Fatalf("%s was taken for gyrum's: %v", real, info.Mode())
			}
			must(t, os.RemoveAll(b+"/tmp/state"))
		}
		if p, err := own.Gyrum().Output(b + "/tmp/tape"); err == nil && own.WriteFile(p, []byte("secret")) == nil {
			written++
			must(t, os.Remove(b+"/tmp/tape"))
		}
	}
	for file, want := range map[string]string{"/mine/victim": "old", "/home/bait": "bait"} {
		if raw, err := os.ReadFile(b + file); err != nil || string(raw) != want {
			t.Errorf("%s reads %q, %v", file, raw, err)
		}
	}
	if list, _ := os.ReadDir(b + "/mine"); len(list) != 1 {
		t.Errorf("made elsewhere: %v", list)
	}
	if made == 0 || written == 0 {
		t.Errorf("%d folders and %d files in 200 rounds: nothing was tested", made, written)
	}
}
