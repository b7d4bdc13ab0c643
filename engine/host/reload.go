package host

import (
	"context"
	"fmt"
	"path"
	"slices"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/canonical"
)

// bootedDir exists while systemd runs as the first process, see sd_booted(3).
const bootedDir = "/run/systemd/system"

// unitChange is one entry of the mark file, state.DueReload. That lists the unit files that changed and that the service manager has not
// read yet. It is durable before the change, so that after an interrupted run the next one does the reload.
type unitChange struct {
	// Path is the unit file. Resource is the id of the item that changes it.
	Path     string `json:"path"`
	Resource string `json:"resource"`
}

// needsReload reports whether systemd reads its units again after a change. Generators skip files that are not executable, so for their
// sources the mode counts too.
func (w *Writer) needsReload(c *change) bool {
	if unitfile.IsSource(c.Target) {
		return true
	}
	if !c.file.content && !c.file.final {
		return false
	}
	isUnitFile := unitfile.Holds(c.Target) || unitfile.Holds(w.r.realPath(c.Target))
	return isUnitFile || w.mayFeedGenerator(c.Target)
}

// readMark returns the changes that the mark file lists.
func (w *Writer) readMark() (changes []unitChange, err error) {
	_, err = state.DueReload.Read(w.r.own, w.r.cfg.StateDir, &changes)
	return changes, err
}

// writeMark replaces the mark file. Without changes it removes the file.
func (w *Writer) writeMark(changes []unitChange) error {
	if len(changes) == 0 {
		return state.DueReload.Remove(w.own, w.r.cfg.StateDir)
	}
	return state.DueReload.WriteWith(w.own, w.r.cfg.StateDir, changes, canonical.Marshal)
}

// ReloadUnits runs a daemon-reload if unit files have changed. The engine calls it before it observes a unit for an
// action, so that systemd describes the unit by its current files.
func (w *Writer) ReloadUnits(ctx context.Context) error {
	return w.reload(ctx, nil)
}

// loadTimers runs the due daemon-reload now if a timer has changed. That of a package or a command
// would make the timer run its job at once.
func (w *Writer) loadTimers(ctx context.Context) error {
	w.mu.Lock()
	changes, _ := w.readMark() // the reload at the end reports the error
	w.mu.Unlock()

	isOfTimer := func(c unitChange) bool { return path.Ext(unitfile.UnitOf(c.Path)) == ".timer" }
	if !slices.ContainsFunc(changes, isOfTimer) {
		return nil
	}
	return w.ReloadUnits(ctx)
}

// reload runs a daemon-reload for the item that asks for it, or, if that is nil, only if unit files have changed.
func (w *Writer) reload(ctx context.Context, asked *unitChange) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	changes, err := w.readMark()
	if err != nil || asked == nil && len(changes) == 0 {
		return err
	}
	if asked == nil {
		if s, err := w.r.own.Stat(bootedDir); err == nil && !s.Exists {
			return w.writeMark(nil) // as in the container that builds an image: systemd reads all unit files when it starts
		}
		if w.cfg.Offline != nil && w.cfg.Offline() {
			return nil // /run belongs to another system
		}
		asked = &changes[0]
	}
	defer w.r.cfg.Units.Forget()
	e := Effect{Resource: asked.Resource, Name: DaemonReload, Target: asked.Path}
	err = w.effect(e, func() error { return w.cfg.Units.Reload(ctx) })
	if err != nil {
		return fault.Of(fmt.Errorf("daemon-reload: %w", err))
	}
	for _, c := range changes {
		if err := w.resetFailed(ctx, c); err != nil {
			return err
		}
	}
	if len(changes) == 0 {
		return nil
	}

	// A service that has restarted since the request may still have got its old definition.
	err = w.logLoad(w.now())
	if err != nil {
		return err
	}
	return w.writeMark(nil)
}

// resetFailed clears the failures of a unit whose definition has changed.
func (w *Writer) resetFailed(ctx context.Context, c unitChange) error {
	unit := unitfile.UnitOf(c.Path)
	if unit == "" {
		return nil
	}
	failed, err := w.cfg.Units.Failed(ctx, unit)
	if err != nil {
		return fault.Of(fmt.Errorf("%s: cannot find out whether it has failed: %w", unit, err))
	}
	for _, name := range failed {
		e := Effect{Resource: c.Resource, Name: ResetFailed, Target: name}
		if err := w.effect(e, func() error { return w.cfg.Units.ResetFailed(ctx, name) }); err != nil {
			return fault.Of(fmt.Errorf("%s: reset-failed: %w", name, err))
		}
	}
	return nil
}
