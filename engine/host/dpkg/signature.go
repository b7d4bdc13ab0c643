package dpkg

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// trialConfig makes apt-get update fetch only the Release files of one source into a directory,
// and run no hooks.
const trialConfig = `#clear APT::Update;
#clear Acquire::IndexTargets;
Dir::Etc::sourcelist "%[1]s/trial.sources";
Dir::Etc::sourceparts "/dev/null";
Dir::State::lists "%[1]s";
Dir::Cache::pkgcache "";
Dir::Cache::srcpkgcache "";
Acquire::Retries "0";
Acquire::http::Timeout "15";
Acquire::https::Timeout "15";
`

// TrySource asks apt about the text of a .sources file, and leaves the host's lists alone. Both
// results are zero if apt gets no Release file, as from a server that is down. Otherwise rejection
// has apt's errors if it accepts the repository only without a signature.
func (*Manager) TrySource(ctx context.Context, source []byte) (isAccepted bool, rejection string, err error) {
	_, isFetched, err := fetchRelease(ctx, source, "-o", "Acquire::AllowInsecureRepositories=true")
	if err != nil || !isFetched {
		return false, "", err
	}

	strict, isFetched, err := fetchRelease(ctx, source)
	if err != nil || strict.exit == 0 {
		return isFetched, "", err
	}
	return false, lastLines(errorLines(strict.err)), nil
}

// fetchRelease runs apt-get update for one source, and reports whether that has succeeded and left
// a Release file.
func fetchRelease(ctx context.Context, source []byte, options ...string) (a toolResult, isFetched bool, err error) {
	dir, err := os.MkdirTemp("", "gyrum-source-")
	if err != nil {
		return a, false, err
	}
	defer os.RemoveAll(dir)

	config := filepath.Join(dir, "trial.conf")
	if err := os.Chmod(dir, 0o711); err != nil { // apt fetches as its own user
		return a, false, err
	}
	if err := os.WriteFile(config, fmt.Appendf(nil, trialConfig, dir), 0o600); err != nil {
		return a, false, err
	}
	if err := os.WriteFile(filepath.Join(dir, "trial.sources"), source, 0o600); err != nil {
		return a, false, err
	}

	a, err = run(ctx, false, slices.Concat([]string{"apt-get", "-q", "-c", config}, aptOptions(options), []string{"update"})...)
	return a, err == nil && a.exit == 0 && anyFile(dir, "*Release"), err
}
