package agent

import (
	"context"
	"slices"
	"time"

	"gyrum.ai/engine/host/process"
	"gyrum.ai/engine/internal/patch"
	"gyrum.ai/engine/internal/pkgdb"
)

// StartPatch starts the unit that runs a stored order to plan or execute a patch, and does not wait for its end.
func StartPatch(ctx context.Context, order string) error {
	return start(ctx, "gyrum-patch@"+order+".service")
}

// InstalledVersions returns the installed packages in the form of drift.Patch.Versions. An error leaves it empty.
func InstalledVersions(ctx context.Context) (versions []string) {
	for name, version := range pkgdb.Open("/").Versions(func(argv ...string) string { return process.Ask(ctx, time.Minute, argv...) }) {
		versions = append(versions, patch.AptName(name)+"="+version)
	}
	slices.Sort(versions)
	return versions
}
