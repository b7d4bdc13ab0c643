package changetest

import (
	"context"
	"encoding/json"
	"os"
	"sync"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
)

// retryTime is how long the unit of the undo waits before it tries again while an apply runs.
const retryTime = 2 * time.Second

// Timer implements change.Timer as the units of package undo do. When it elapses, it runs gyrum confirm --undo on its machine.
type Timer struct {
	machine *Machine

	mu      sync.Mutex
	within  time.Duration
	running *time.Timer
	// undos has the results of the undos that the timer has started.
	undos []error
}

func (t *Timer) pendingFile() string { return state.Pending.Path(t.machine.StateDir) }

// begin returns why a call fails, or nil.
func (t *Timer) begin(call string) error {
	if err := t.machine.Power.On(); err != nil || t.machine.Intercept == nil {
		return err
	}
	return t.machine.Intercept(call)
}

// Arm implements change.Timer.
func (t *Timer) Arm(_ context.Context, run string, within time.Duration) error {
	if err := t.begin("Arm"); err != nil {
		return err
	}
	raw, err := json.Marshal(undo.Pending{Run: run, Deadline: time.Now().Add(within)})
	if err != nil {
		return err
	}
	if err := state.Pending.WriteRaw(state.OS, t.machine.StateDir, raw); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.within = within
	t.start(within)
	return nil
}

// Rearm implements change.Timer.
func (t *Timer) Rearm(context.Context) error {
	if err := t.begin("Rearm"); err != nil {
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.start(t.within)
	return nil
}

// Suspend implements change.Timer.
func (t *Timer) Suspend(context.Context) error {
	if err := t.begin("Suspend"); err != nil {
		return err
	}
	t.stop()
	return nil
}

// Disarm implements change.Timer.
func (t *Timer) Disarm(context.Context) error {
	if err := t.begin("Disarm"); err != nil {
		return err
	}
	t.stop()
	return os.RemoveAll(t.pendingFile())
}

// boot starts a timer that was suspended but not disarmed, since its unit is still enabled.
func (t *Timer) boot() {
	_, err := os.Stat(t.pendingFile())
	t.mu.Lock()
	defer t.mu.Unlock()
	if err == nil && t.running == nil {
		t.start(t.within)
	}
}

// IsRunning reports whether the timer will undo a run unless somebody confirms it.
func (t *Timer) IsRunning() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.running != nil
}

// Undos returns the result of each undo that the timer has started.
func (t *Timer) Undos() []error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.undos
}

// start replaces the running timer. The caller holds mu.
func (t *Timer) start(after time.Duration) {
	if t.running != nil {
		t.running.Stop()
	}
	t.running = time.AfterFunc(after, t.elapse)
}

func (t *Timer) stop() {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.running != nil {
		t.running.Stop()
		t.running = nil
	}
}

// elapse runs the undo. It tries again while an apply runs, and while the machine is off, since the real timer survives a reboot.
func (t *Timer) elapse() {
	q := change.New(change.Confirm)
	q.Reject = true
	err := t.machine.Power.On()
	if err == nil {
		_, err = t.machine.Runner("", "timer").Do(context.Background(), q)
	}
	code, _ := exit.Split(err)
	mustRetry := code == drift.ExitLocked || t.machine.Power.On() != nil

	t.mu.Lock()
	defer t.mu.Unlock()
	if !mustRetry {
		t.undos = append(t.undos, err)
		t.running = nil
	} else if t.running != nil {
		t.start(retryTime)
	}
}
