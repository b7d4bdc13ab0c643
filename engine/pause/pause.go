// Package pause lets an administrator stop all applies of a host for some time. Checks go on.
package pause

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

// Pause is a time without applies.
type Pause struct {
	Until  time.Time `json:"until"`
	Reason string    `json:"reason"`
	By     string    `json:"by,omitempty"`
}

// File returns the path of the file that has the pause of a host.
func File(stateDir string) string { return state.Paused.Path(stateDir) }

// Read returns the pause of a host at a time. It returns nil if there is none, or if it is over.
func Read(system fsys.ReadFS, stateDir string, now time.Time) (*Pause, error) {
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

// Begin pauses the host. A pause takes the place of an earlier one.
func Begin(system fsys.FS, stateDir string, p Pause) error {
	return state.Paused.Write(files.WritableOwn(system), stateDir, p)
}

// End ends the pause, if there is one.
func End(system fsys.FS, stateDir string) error {
	return state.Paused.Remove(files.WritableOwn(system), stateDir)
}
