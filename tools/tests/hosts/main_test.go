// Package hosts runs the built program on real hosts and checks the result on the host. The hosts are Debian systems
// with a real systemd, apt and dpkg. The tests use only the command line and the reports, and none of the program's
// code.
package hosts

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"gyrum.ai/tools/internal/plugincache"
	"gyrum.ai/tools/tests/realhost"
)

func TestMain(m *testing.M) {
	if why := realhost.Missing(); why != "" {
		fmt.Println("skipped: the tests on real hosts:", why)
		return
	}
	os.Exit(realhost.Fixtures("hosts", prepare, func(dir string) int {
		program, compiled = filepath.Join(dir, "program"), filepath.Join(dir, "compiled")
		return m.Run()
	}))
}

// program is a directory with a copy of the built programs, so that a new build does not change a running test. compiled has the compiled
// plugins.
var program, compiled string

func prepare(dir string) error {
	if err := errors.Join(plugincache.Fill(filepath.Join(dir, "compiled")), os.Mkdir(filepath.Join(dir, "program"), 0o755)); err != nil {
		return err
	}
	for _, name := range []string{"gyrum", "gyrum-eval", "gyrum-link"} {
		binary, err := readRepository("bin/" + name)
		isLeftOut := name == "gyrum-eval" && errors.Is(err, os.ErrNotExist) // by make test
		if isLeftOut {
			continue
		}
		if err != nil {
			return fmt.Errorf("these tests need the built programs: run make build first: %w", err)
		}
		if err := os.WriteFile(filepath.Join(dir, "program", name), binary, 0o755); err != nil {
			return err
		}
	}
	return nil
}

// ownCache returns a cache directory with the compiled plugins for one host.
func ownCache(t testing.TB) realhost.Bind {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "cache")
	if err := plugincache.Link(compiled, dir); err != nil {
		t.Fatal(err)
	}
	return realhost.Bind{Outside: dir, Inside: "/var/cache/gyrum", Writable: true}
}

// repository returns the folder that has go.work.
func repository() string {
	dir, err := os.Getwd()
	for err == nil && dir != "/" {
		if _, err := os.Stat(filepath.Join(dir, "go.work")); err == nil {
			return dir
		}
		dir = filepath.Dir(dir)
	}
	panic("the tests are not run inside the repository")
}

// readRepository returns a file of the repository.
func readRepository(name string) ([]byte, error) {
	return os.ReadFile(filepath.Join(repository(), name))
}
