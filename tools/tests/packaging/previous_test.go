package packaging

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
)

// previousCommit is the first release with a hub.
const previousCommit = "fc75bcda"

// previousRelease returns a directory with the programs (bin) and units (packaging) of previousCommit. It builds them from git
// history once and keeps them in the user's cache directory.
var previousRelease = sync.OnceValues(func() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "gyrum-releases", previousCommit)
	if _, err := os.Stat(dir); err == nil {
		return dir, nil
	}
	// -trimpath lets the Go cache serve the packages that have not changed. The rename keeps a partial build from being used.
	err = command(repository, []string{"CGO_ENABLED=0", "GOWORK=", "DIR=" + dir, "COMMIT=" + previousCommit}, "sh", "-euc", `
		mkdir -p "${DIR%/*}"
		build=$(mktemp -d "$DIR.XXXXXX")
		trap 'rm -rf "$build"' EXIT
		git archive -o "$build/source.tar" "$COMMIT"
		cd "$build"
		tar xf source.tar
		go run -trimpath -buildvcs=false ./tools/pluginbuild -q
		go build -trimpath -buildvcs=false -o out/bin/ ./cmd/gyrum ./cmd/gyrum-hub ./fleet/gyrum-link
		mv packaging out
		mv -T out "$DIR" || test -d "$DIR"`)
	if err != nil {
		return "", fmt.Errorf("build %s (in a shallow clone, run git fetch --unshallow): %w", previousCommit, err)
	}
	return dir, nil
})
