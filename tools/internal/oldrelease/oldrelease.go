// Package oldrelease builds earlier releases of gyrum from git history, and keeps the results in the user's cache directory.
package oldrelease

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Programs returns a directory with the programs (bin) and the units (packaging) of a commit in a repository.
func Programs(repository, commit string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "gyrum-releases", commit)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	// -trimpath lets the Go cache serve the packages that have not changed. The rename keeps a partial build from being used.
	cmd := exec.Command("sh", "-euc", `
		mkdir -p "${DIR%/*}"
		build=$(mktemp -d "$DIR.XXXXXX")
		trap 'rm -rf "$build"' EXIT
		git archive -o "$build/source.tar" "$COMMIT"
		cd "$build"
		tar xf source.tar
		go run -trimpath -buildvcs=false ./tools/pluginbuild -q
		programs=./cmd/...
		[ -e go.mod ] || programs='./cmd/gyrum ./cmd/gyrum-hub ./fleet/gyrum-link ./bundle/gyrum-eval' # up to 0.11.0
		go build -trimpath -buildvcs=false -o out/bin/ $programs
		mv packaging out
		mv -T out "$DIR" || test -d "$DIR"`)
	cmd.Dir = repository
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOWORK=", "DIR="+dir, "COMMIT="+commit)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s (in a shallow clone, run git fetch --unshallow): %w\n%s", commit, err, out)
	}
	return dir, nil
}
