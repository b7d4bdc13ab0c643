package loginpath

import (
	"context"
	"fmt"
	"strings"

	"gyrum.ai/internal/format/unitfile"
)

// readUnit returns the settings that a unit has on disk, whether or not systemd has loaded them. A missing or masked unit has none.
func readUnit(name string) (unitfile.Settings, error) {
	settings, err := unitfile.NewFinder(unitfile.Disk()).Find(name).Settings()
	if err != nil {
		return nil, fmt.Errorf("the files of %s could not be read: %w", name, err)
	}
	return settings.InEffect(), nil
}

// isEnabled reports whether a unit starts at boot. A generator enables units at run time.
func isEnabled(ctx context.Context, unit string) bool {
	state := askSystemd(ctx, "is-enabled", unit)
	return strings.HasPrefix(state, "enabled")
}
