package status

import (
	"errors"
	"fmt"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/advice"
)

// This file lets an administrator stop all applies of a host for some time. Checks go on.

// Pause is a time without applies.
type Pause struct {
	Until  time.Time `json:"until"`
	Reason string    `json:"reason"`
	By     string    `json:"by,omitempty"`
}

// PauseFile returns the path of the file that has the pause of a host.
func PauseFile(stateDir string) string { return state.Paused.Path(stateDir) }

// ReadPause returns the pause of a host at a time. It returns nil if there is none, or if it is
// over.
func ReadPause(system fsys.ReadFS, stateDir string, now time.Time) (*Pause, error) {
	p := &Pause{}
	paused, err := state.Paused.Read(files.Own(system), stateDir, p)
	if errors.Is(err, drift.ErrNewer) {
		return nil, err
	}
	if err != nil {
		return nil, fmt.Errorf("%w; %s removes this file", err, advice.Command("pause", "--end"))
	}
	if !paused || !now.Before(p.Until) {
		return nil, nil
	}
	return p, nil
}

// BeginPause pauses the host. A pause takes the place of an earlier one.
func BeginPause(system fsys.FS, stateDir string, p Pause) error {
	return state.Paused.Write(files.WritableOwn(system), stateDir, p)
}

// EndPause ends the pause, if there is one.
func EndPause(system fsys.FS, stateDir string) error {
	return state.Paused.Remove(files.WritableOwn(system), stateDir)
}
