package agent

import (
	"context"
	"slices"
	"time"

	"gyrum.ai/engine/patch"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/tool"
)

// StartPatch starts the unit that runs a stored order to plan or execute a patch, and does not wait for its end.
func StartPatch(ctx context.Context, order string) error {
	return start(ctx, "gyrum-patch@"+order+".service")
}

// InstalledVersions returns the installed packages in the form of drift.Patch.Versions. An error leaves it empty.
func InstalledVersions(ctx context.Context) (versions []string) {
	var err error
	installed := pkgdb.Open("/").Versions(func(argv ...string) (listing string) {
		listing, err = tool.Output(ctx, time.Minute, argv...)
		return listing
	})
	if err != nil {
		return nil // a part of the list would pass for the whole
	}
	for name, version := range installed {
		versions = append(versions, patch.AptName(name)+"="+version)
	}
	slices.Sort(versions)
	return versions
}
