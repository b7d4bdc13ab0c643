package local

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"gyrum.ai/app/change/bootstrap"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
)

// HasUnfinishedBootstrap reports whether a bootstrap has begun, and neither it nor a later apply has
// succeeded. lastApply is nil if no apply is recorded.
func (s State) HasUnfinishedBootstrap(lastApply *status.Run) bool {
	lastMarker := state.BootstrapStage.For(bootstrap.Apply).Path(string(s))
	markers, err := os.Stat(filepath.Dir(lastMarker))
	if err != nil {
		return false
	}
	if _, err := os.Stat(lastMarker); !errors.Is(err, fs.ErrNotExist) {
		return false
	}

	hasConverged := lastApply != nil && lastApply.ExitCode == drift.ExitOK
	return !hasConverged || lastApply.At.Before(markers.ModTime().Truncate(time.Second))
}
