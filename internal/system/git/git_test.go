//go:build unix

package git

import (
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// The owner of a repository can let its configuration include a named pipe. Nobody waits for its end.
func TestARepositoryThatHangs(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mkfifo(dir+"/pipe", 0o666); err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{"init", "-q"}, {"config", "include.path", dir + "/pipe"}} {
		cmd := exec.Command("git", args...)
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Skipf("needs git: %v %s", err, out)
		}
	}
	defer func(was time.Duration) { patience = was }(patience)
	patience = 100 * time.Millisecond
	if _, err := (Checkout{Dir: dir, Foreign: true}).Line("rev-parse", "HEAD"); err == nil {
		t.Error("it found a commit")
	}
}
