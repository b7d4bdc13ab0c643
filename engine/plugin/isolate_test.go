//go:build linux

package plugin

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
)

// The process of a module must reach no file, not even one that every user may read or a folder that every user may
// write to. A process cannot leave its isolation, so a second test process isolates itself and tries.
func TestAnIsolatedProcessReachesNoFile(t *testing.T) {
	if _, err := ll.LandlockGetABIVersion(); err != nil {
		t.Skipf("needs Landlock: %v", err)
	}
	dir := os.Getenv("GYRUM_TEST_ISOLATED")
	if dir != "" {
		onOtherThread := make(chan error)
		isolated := make(chan struct{})
		go func() {
			runtime.LockOSThread()
			onOtherThread <- nil
			<-isolated
			_, err := os.ReadFile(filepath.Join(dir, "open"))
			onOtherThread <- err
		}()
		<-onOtherThread

		if err := isolate(); err != nil {
			t.Fatal(err)
		}
		close(isolated)

		fmt.Printf("another thread refused: %v\n", errors.Is(<-onOtherThread, fs.ErrPermission))
		_, read := os.ReadFile(filepath.Join(dir, "open"))
		_, list := os.ReadDir(dir)
		write := os.WriteFile(filepath.Join(dir, "made"), nil, 0o600)
		run := exec.Command("/bin/true").Run()
		for name, err := range map[string]error{"read": read, "list": list, "write": write, "run": run} {
			fmt.Printf("%s refused: %v\n", name, errors.Is(err, fs.ErrPermission))
		}
		return
	}
	dir, err := os.MkdirTemp("", "gyrum-isolated-") // the folders of t.TempDir are closed to other users
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(dir)
	if err := errors.Join(os.Chmod(dir, 0o777), os.WriteFile(filepath.Join(dir, "open"), []byte("x"), 0o644)); err != nil {
		t.Fatal(err)
	}
	again := exec.Command(os.Args[0], "-test.run=^TestAnIsolatedProcessReachesNoFile$")
	again.Env = append(os.Environ(), "GYRUM_TEST_ISOLATED="+dir)
	out, err := again.CombinedOutput()
	if err != nil || strings.Count(string(out), "refused: true\n") != 5 {
		t.Errorf("%v\n%s", err, out)
	}
}
