package state

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAFileIsReadAsItWasWritten(t *testing.T) {
	for file, mode := range map[File]fs.FileMode{Agent: 0o600, Pending: 0o644} {
		dir := filepath.Join(t.TempDir(), "missing")
		var got map[string]int
		found, err := file.Read(OS, dir, &got)
		if found || err != nil {
			t.Errorf("%s before its directory exists: %v, %v", file.Name, found, err)
		}
		must(t, file.Write(OS, dir, map[string]int{"a": 1}))
		found, err = file.Read(OS, dir, &got)
		if !found || err != nil || got["a"] != 1 {
			t.Errorf("%s: %v, %v, %v", file.Name, found, got, err)
		}
		info, err := os.Stat(file.Path(dir))
		must(t, err)
		if info.Mode() != mode {
			t.Errorf("%s has mode %v", file.Name, info.Mode())
		}
		must(t, file.Remove(OS, dir))
		must(t, file.Remove(OS, dir))
		if file.Exists(OS, dir) {
			t.Errorf("%s was not removed", file.Name)
		}
	}
}

func TestNullLeavesAMapUsable(t *testing.T) {
	dir := t.TempDir()
	must(t, Commands.WriteRaw(OS, dir, []byte("null\n")))
	runs := map[string]int{}
	_, err := Commands.Read(OS, dir, &runs)
	if err != nil || runs == nil {
		t.Errorf("got %#v, %v", runs, err)
	}
}

func TestEveryFileInANewerFormatIsRefusedAndKept(t *testing.T) {
	const newer = `{"format":99,"version":99}`
	for _, declaration := range declared {
		if declaration.Format == 0 {
			continue
		}
		file, dir := declaration.For("key"), t.TempDir()
		must(t, os.MkdirAll(filepath.Dir(file.Path(dir)), 0o700))
		must(t, os.WriteFile(file.Path(dir), []byte(newer), 0o600))
		_, unread := file.Read(OS, dir, new(any))
		for _, err := range []error{unread, file.Write(OS, dir, 1), file.Remove(OS, dir)} {
			if !errors.Is(err, ErrNewer) || errors.Is(err, ErrDamaged) {
				t.Errorf("%s: %v", file.Name, err)
			}
		}
		raw, err := os.ReadFile(file.Path(dir))
		if string(raw) != newer {
			t.Errorf("%s has become %q: %v", file.Name, raw, err)
		}
	}
}

func TestADamagedFileHasARemedyAndCanBeReplaced(t *testing.T) {
	dir := t.TempDir()
	must(t, Kernel.WriteRaw(OS, dir, []byte(`{"format":`)))
	_, err := Kernel.Read(OS, dir, new(any))
	if !errors.Is(err, ErrDamaged) || !strings.Contains(fmt.Sprint(err), "kernel.json is damaged; "+Kernel.Remedy) {
		t.Error(err)
	}
	must(t, Kernel.Write(OS, dir, 1))
}

func TestANamedPipeIsNotRead(t *testing.T) {
	dir := t.TempDir()
	must(t, syscall.Mkfifo(Edits.Path(dir), 0o600))
	found, err := Edits.Read(OS, dir, new(any))
	if found || err == nil {
		t.Errorf("%v, %v", found, err)
	}
}

// Releases 0.4.0 and 0.5.0 call flock(2) on the state directory itself.
func TestTheLockOfADirectoryExcludesEarlierReleases(t *testing.T) {
	dir := t.TempDir()
	earlier, err := os.Open(dir)
	must(t, err)
	defer earlier.Close()

	release := LockDir(dir)
	err = syscall.Flock(int(earlier.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if !errors.Is(err, syscall.EWOULDBLOCK) {
		t.Errorf("the earlier release got the lock: %v", err)
	}
	must(t, release())

	must(t, syscall.Flock(int(earlier.Fd()), syscall.LOCK_SH|syscall.LOCK_NB))
	_, err = Lock(dir, Exclusive|NoWait)
	if !errors.Is(err, ErrLocked) {
		t.Errorf("an exclusive lock beside a shared one: %v", err)
	}
	shared, err := Lock(dir, Shared|NoWait)
	must(t, err)
	must(t, Unlock(shared))
}
