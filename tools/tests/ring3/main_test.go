// Package ring3 runs the built program on real hosts and checks the result on the host. The hosts are Debian systems
// with a real systemd, apt and dpkg. The tests use only the command line and the reports, and none of the program's
// code.
package ring3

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
		if realhost.Required() {
			os.Exit(1)
		}
		return
	}
	os.Exit(run(m))
}

// program is a folder with a copy of the built program, so that a new build does not change a running test. compiled
// is the cache folder that the hosts share.
var program, compiled string

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "gyrum-ring3-")
	if err != nil {
		fmt.Println(err)
		return 1
	}
	defer os.RemoveAll(dir)
	program, compiled = filepath.Join(dir, "program"), filepath.Join(dir, "compiled")
	binary, err := readRepository("bin/gyrum")
	evaluator, missing := readRepository("bin/gyrum-eval")
	link, noLink := readRepository("bin/gyrum-link")
	if err = errors.Join(err, missing, noLink); err != nil {
		err = fmt.Errorf("these tests need the built program: run make build first: %w", err)
	}
	if err = errors.Join(err, os.Mkdir(program, 0o755), plugincache.Fill(compiled), os.WriteFile(filepath.Join(program, "gyrum"), binary, 0o755),
		os.WriteFile(filepath.Join(program, "gyrum-eval"), evaluator, 0o755), os.WriteFile(filepath.Join(program, "gyrum-link"), link, 0o755)); err != nil {
		fmt.Println(err)
		return 1
	}
	return m.Run()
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
