//go:build linux

package main

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"

	"golang.org/x/sys/unix"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/internal/util/poll"
)

// The kernel lets nobody open a manifest until this test agrees, as on a file system whose server has gone. The program ends all the
// same when it is told to.
func TestASignalWhileTheCatalogIsRead(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("needs root: fanotify can keep a file closed")
	}
	dir := t.TempDir()
	manifest := filepath.Join(dir, "hosts", "a.yaml")
	if err := os.Mkdir(filepath.Dir(manifest), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(manifest, []byte("name: a\nroles: []\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	for _, command := range []string{"check", "apply", "validate", "lint", "explain"} {
		t.Run(command, func(t *testing.T) {
			guard, err := unix.FanotifyInit(unix.FAN_CLASS_CONTENT|unix.FAN_CLOEXEC|unix.FAN_NONBLOCK, unix.O_RDONLY)
			if err == nil {
				err = unix.FanotifyMark(guard, unix.FAN_MARK_ADD, unix.FAN_OPEN_PERM, unix.AT_FDCWD, manifest)
			}
			if err != nil {
				t.Skipf("the kernel has no fanotify with permissions: %v", err)
			}
			defer unix.Close(guard) // which opens the file to everybody
			args := []string{command, "--catalog", dir, "--state-dir", t.TempDir(), "--cache-dir", scriptCache(t)}
			if command == "explain" {
				args = append(args, "host", "a")
			} else if command == "check" || command == "apply" {
				args = append(args, "--host", "a")
			}
			var said strings.Builder
			cmd := exec.Command("gyrum", args...)
			cmd.Stderr = &said
			if err := cmd.Start(); err != nil {
				t.Fatal(err)
			}
			ended := make(chan error, 1)
			go func() { ended <- cmd.Wait() }()
			if !poll.Until(func() bool {
				select {
				case err := <-ended:
					t.Fatalf("it does not read the manifest: %v, %s", err, &said)
				default:
				}
				_, err := unix.Read(guard, make([]byte, 4096))
				return err == nil // the program waits for the file
			}) {
				_ = cmd.Process.Kill()
				t.Fatalf("it hangs before it reads the manifest: %v, %s", <-ended, &said)
			}
			_ = cmd.Process.Signal(syscall.SIGTERM)
			<-ended
			if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(said.String(), "interrupted") {
				t.Errorf("exit %d, %s", cmd.ProcessState.ExitCode(), &said)
			}
		})
	}
}

func TestNoReadBeginsAfterASignal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		hasBegun := false
		_, err := exit.UntilStopped(ctx, func() (string, error) {
			hasBegun = true
			return "", nil
		})
		synctest.Wait()
		if err == nil || hasBegun {
			t.Errorf("error %v, and the read has begun: %t", err, hasBegun)
		}
	})
}
