package realhost

import (
	"context"
	"os/exec"
	"path/filepath"
	"strings"
)

const nextSuite = "trixie"

// NextRepository is where a host finds the packages of NextRelease.
const NextRepository = "/run/next-release"

// NextRelease returns the recipe for the next Debian release, and the mount from which a host of
// this recipe can upgrade itself to it.
func (r Recipe) NextRelease(t T) (Recipe, Bind) {
	t.Helper()
	ctx := context.Background()
	root, err := r.Build(ctx)
	if err != nil {
		t.Fatal(err)
	}
	names, err := exec.CommandContext(ctx, "chroot", root, "dpkg-query", "-Wf", "?exact-name(${Package}) ").Output()
	if err != nil {
		t.Fatalf("list the packages of %s: %v", root, err)
	}

	r.Suite = nextSuite
	r.Matching = "?or(?installed," + strings.Join(strings.Fields(string(names)), ",") + ")?not(?virtual)"
	root, err = r.Build(ctx)
	if err != nil {
		t.Fatal(err)
	}
	return r, Bind{Outside: filepath.Join(root, repoDir), Inside: NextRepository}
}
