package systemd

import (
	"context"

	sysd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"

	"gyrum.ai/engine/host"
)

// Job queues a job. If the context of wait ends first, systemd continues the job.
func (b *Bus) Job(ctx context.Context, kind host.UnitJobKind, name string) (wait func(context.Context) (string, error), err error) {
	return b.jobInMode(ctx, kind, name, "replace")
}

// restartAlone restarts a unit without the units that require it, and returns the job's result.
func (b *Bus) restartAlone(ctx context.Context, name string) (string, error) {
	wait, err := b.jobInMode(ctx, host.RestartUnit, name, "ignore-requirements")
	if err != nil {
		return "", err
	}

	bounded, cancel := context.WithTimeout(ctx, longestJob)
	defer cancel()
	return wait(bounded)
}

// jobInMode is Job with one of the modes of systemctl's --job-mode.
func (b *Bus) jobInMode(ctx context.Context, kind host.UnitJobKind, name, mode string) (wait waiter, err error) {
	j := &queuedJob{bus: b, kind: kind, unit: name, done: make(chan string, 1)}
	ask := (*sysd.Conn).StartUnitContext
	switch kind {
	case host.StopUnit:
		ask = (*sysd.Conn).StopUnitContext
	case host.RestartUnit:
		before, err := b.Activity(ctx, name)
		if err != nil {
			return nil, err
		}
		ask, j.invocation = (*sysd.Conn).RestartUnitContext, before.Invocation
	case host.ReloadUnit:
		ask = (*sysd.Conn).ReloadUnitContext
	}
	err = b.change(ctx, name, func(ctx context.Context, conn *sysd.Conn) (err error) {
		j.id, err = ask(conn, ctx, name, mode, j.done)
		return err
	})
	if err != nil {
		return nil, err
	}
	return j.wait, nil
}

// Hold keeps systemd from unloading a unit until release is called, so that the reason why it ended stays available.
// This works only on the system bus. Without it, systemd may have unloaded an inactive unit before it is observed.
func (b *Bus) Hold(ctx context.Context, name string) (release func()) {
	conn, err := b.queryConn()
	if err != nil {
		return func() {}
	}
	manager := conn.Object(busName, managerPath)
	manager.Go(managerInterface+".RefUnit", dbus.FlagNoReplyExpected, nil, name)
	return func() { manager.Go(managerInterface+".UnrefUnit", dbus.FlagNoReplyExpected, nil, name) }
}

// change makes a call about a unit on the connection for changes.
func (b *Bus) change(ctx context.Context, name string, call func(context.Context, *sysd.Conn) error) error {
	if err := checkName(name); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return b.send(ctx, name, call)
}

// send makes a call on the connection for changes. The call must be safe to repeat.
func (b *Bus) send(ctx context.Context, what string, call func(context.Context, *sysd.Conn) error) error {
	_, err := retry(ctx, b, func() (struct{}, error) {
		conn, err := b.changeConn()
		if err == nil {
			err = explain(what, call(ctx, conn))
		}
		return struct{}{}, err
	})
	return err
}

// EnableFile creates the links in /etc that the unit file's [Install] section asks for. It never replaces an existing
// file.
func (b *Bus) EnableFile(ctx context.Context, name string) (carries bool, err error) {
	err = b.change(ctx, name, func(ctx context.Context, conn *sysd.Conn) (err error) {
		carries, _, err = conn.EnableUnitFilesContext(ctx, []string{name}, false, false)
		return err
	})
	return carries, err
}

// DisableFile removes the links from /etc.
func (b *Bus) DisableFile(ctx context.Context, name string) error {
	return b.change(ctx, name, func(ctx context.Context, conn *sysd.Conn) error {
		_, err := conn.DisableUnitFilesContext(ctx, []string{name}, false)
		return err
	})
}

// MaskFile links a unit's name in /etc to /dev/null, or removes that link.
func (b *Bus) MaskFile(ctx context.Context, name string, masked bool) error {
	return b.change(ctx, name, func(ctx context.Context, conn *sysd.Conn) error {
		if masked {
			_, err := conn.MaskUnitFilesContext(ctx, []string{name}, false, false)
			return err
		}
		_, err := conn.UnmaskUnitFilesContext(ctx, []string{name}, false)
		if err == nil {
			_, err = conn.UnmaskUnitFilesContext(ctx, []string{name}, true) // a runtime mask
		}
		return err
	})
}

// Reload runs a daemon-reload. It returns when the generators have run and all unit files are read.
func (b *Bus) Reload(ctx context.Context) error {
	if err := b.forgetUnreadAliases(ctx); err != nil {
		return err
	}
	return b.reload(ctx)
}

func (b *Bus) reload(ctx context.Context) error {
	timers, err := b.changedTimers(ctx)
	if err != nil {
		return err
	}
	if len(timers) > 0 {
		return b.restartTimers(ctx, timers)
	}
	return b.send(ctx, "daemon-reload", func(ctx context.Context, conn *sysd.Conn) error { return conn.ReloadContext(ctx) })
}

// ResetFailed clears a unit's failed state and its start counter.
func (b *Bus) ResetFailed(ctx context.Context, name string) error {
	return b.change(ctx, name, func(ctx context.Context, conn *sysd.Conn) error { return conn.ResetFailedUnitContext(ctx, name) })
}
