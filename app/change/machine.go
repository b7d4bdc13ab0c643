package change

import (
	"context"
	"time"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/change/loginpath"
	"gyrum.ai/engine"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// This file has what a Runner needs of its machine besides the engine and the state directory. Package changetest has a model of it.

// Timer undoes a run unless somebody confirms it in time. While it is armed, undo.ReadPending returns that run.
type Timer interface {
	Arm(ctx context.Context, run string, within time.Duration) error
	// Rearm lets the time begin again.
	Rearm(ctx context.Context) error
	// Suspend stops the timer and an undo that it has started, but leaves the run pending.
	Suspend(ctx context.Context) error
	Disarm(ctx context.Context) error
}

// LoginObserver observes what the login of gyrum ssh depends on.
type LoginObserver interface {
	Carrier(context.Context, loginpath.Connection) loginpath.Carrier
	// Watch observes the login before a change. The function that it returns compares that with the state after the change.
	Watch(ctx context.Context, e *engine.Engine, c loginpath.Connection, plan *drift.Report) func(context.Context) LoginEffects
	// SSHDHasRead reports whether the sshd with this command line has read its files after a time.
	SSHDHasRead(ctx context.Context, command []string, c loginpath.Connection, since time.Time) bool
	CopyFirewall(context.Context, loginpath.Connection) loginpath.KernelRules
	// RestoreFirewall loads a copy where the kernel treats the connection differently than before a change. before and after are the
	// carriers around that change. It returns the tables that it has restored, and those that it has deleted.
	RestoreFirewall(ctx context.Context, rules loginpath.KernelRules, c loginpath.Connection, before, after loginpath.Carrier) (restored, deleted []string, err error)
}

// LoginEffects is what a change has done to a login, apart from its carrier.
type LoginEffects struct {
	// Withdrawn names something by which the host admitted the user and does not any more. OpaqueFile is a changed file whose effect
	// only a real login shows.
	Withdrawn, OpaqueFile string
	// Unread, NextPort and Lockout are those of LoginReport.
	Unread   bool
	NextPort int
	Lockout  string
	// SSHD, SSHDReloaded and Sandbox are those of the record of the unconfirmed change.
	SSHD, Sandbox []string
	SSHDReloaded  bool
	Warnings      []string
}

func (r Runner) timer() Timer {
	if r.Timer != nil {
		return r.Timer
	}
	return systemdTimer{stateDir: r.Config.StateDir}
}

func (r Runner) login() LoginObserver {
	if r.Login != nil {
		return r.Login
	}
	return hostLogin{}
}

// files returns the file system that the engine changes.
func (r Runner) files() fsys.ReadFS {
	if r.Config.Machine != nil {
		return r.Config.Machine.Reading().FS
	}
	return local.FS()
}

// systemdTimer is the Timer of this machine.
type systemdTimer struct{ stateDir string }

func (t systemdTimer) Arm(ctx context.Context, run string, within time.Duration) error {
	return undo.Arm(ctx, t.stateDir, run, within)
}

func (systemdTimer) Rearm(ctx context.Context) error { return undo.Rearm(ctx) }

func (systemdTimer) Suspend(ctx context.Context) error { return undo.Suspend(ctx) }

func (t systemdTimer) Disarm(ctx context.Context) error { return undo.Disarm(ctx, t.stateDir) }
