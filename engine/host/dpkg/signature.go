package dpkg

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

// trialConfig makes apt-get update fetch only the Release files of one source into a directory,
// run no hooks, and judge no dates.
const trialConfig = `#clear APT::Update;
#clear Acquire::IndexTargets;
Dir::Etc::sourcelist "%[1]s/trial.sources";
Dir::Etc::sourceparts "/dev/null";
Dir::State::lists "%[1]s";
Dir::Cache::pkgcache "";
Dir::Cache::srcpkgcache "";
Acquire::Check-Date "false";
Acquire::Retries "0";
Acquire::http::Timeout "15";
Acquire::https::Timeout "15";
`

// TrySource asks apt about the text of a .sources file, and leaves the host's lists alone. Both
// results are zero if apt gets no Release file, as from a server that is down. If it gets one that
// it cannot verify, rejection has its errors.
func (*Manager) TrySource(ctx context.Context, source []byte) (isAccepted bool, rejection string, err error) {
	dir, err := os.MkdirTemp("", "gyrum-source-")
	if err != nil {
		return false, "", err
	}
	defer os.RemoveAll(dir)

	config := filepath.Join(dir, "trial.conf")
	if err := os.Chmod(dir, 0o711); err != nil { // apt fetches as its own user
		return false, "", err
	}
	if err := os.WriteFile(config, fmt.Appendf(nil, trialConfig, dir), 0o600); err != nil {
		return false, "", err
	}
	if err := os.WriteFile(filepath.Join(dir, "trial.sources"), source, 0o600); err != nil {
		return false, "", err
	}

	a, err := run(ctx, false, slices.Concat([]string{"apt-get", "-c", config}, aptOptions(), []string{"update"})...)
	if err != nil || a.exit == 0 {
		return err == nil && anyFile(dir, "*Release"), "", err
	}

	// apt moves a file out of this directory once it has verified it.
	if !anyFile(filepath.Join(dir, "partial"), "*Release") {
		return false, "", nil
	}
	return false, lastLines(errorLines(a.err)), nil
}
