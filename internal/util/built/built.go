// Package built gives tests the results of a build: the resource types' modules, and the programs.
package built

import (
	"io/fs"
	"os"
	"os/exec"
	"testing"

	"gyrum.ai/plugins"
)

const noModules = "needs the resource types: run go generate at the top of the repository"

// NeedModules skips a test if the modules have not been built. With GYRUM_REQUIRE_ALL=1, it fails.
func NeedModules(t testing.TB) {
	t.Helper()

	modules, err := fs.Glob(plugins.Modules(), "*.wasm")
	switch {
	case err != nil:
		t.Fatal(err)
	case len(modules) > 0:
	case os.Getenv("GYRUM_REQUIRE_ALL") == "1":
		t.Fatal(noModules)
	default:
		t.Skip(noModules)
	}
}

// Programs builds programs such as gyrum-link from the present sources, and returns their
// directory.
func Programs(t testing.TB, names ...string) string {
	t.Helper()

	dir := t.TempDir()
	args := []string{"build", "-buildvcs=false", "-ldflags=-s", "-o", dir}
	for _, name := range names {
		args = append(args, "gyrum.ai/cmd/"+name)
	}

	if out, err := exec.Command("go", args...).CombinedOutput(); err != nil {
		t.Fatalf("build %v: %v\n%s", names, err, out)
	}
	return dir
}
