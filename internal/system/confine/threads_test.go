//go:build linux

package confine

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

// A chroot may lack /proc. The process must go on there, and its status must agree with the kernel.
func TestAProcessWithoutProcGoesOn(t *testing.T) {
	own, other := scene(t)
	const script = `mount -t tmpfs none /proc && exec "$@"`
	cmd := exec.Command("sh", "-c", script, "sh", os.Args[0], own, other)
	cmd.Env = append(os.Environ(), inside+"=capabilities")
	cmd.SysProcAttr = &syscall.SysProcAttr{Unshareflags: syscall.CLONE_NEWNS}

	output, err := cmd.CombinedOutput()
	if errors.Is(err, fs.ErrPermission) {
		t.Skip("needs root with CAP_SYS_ADMIN: hides /proc")
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}

	isConfined := strings.Contains(string(output), "change the owner: refused")
	saysWhyNot := strings.Contains(string(output), "capabilities were kept: a build with cgo needs the /proc")
	if isConfined == saysWhyNot {
		t.Errorf("%s", output)
	}
}
