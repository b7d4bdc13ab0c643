package sdbus

import (
	"context"

	sysd "github.com/coreos/go-systemd/v22/dbus"
	"github.com/godbus/dbus/v5"
)

// JobKind is the type of a job, in systemd's word.
type JobKind string

// The kinds of jobs that Queue takes.
const (
	StartJob   JobKind = "start"
	StopJob    JobKind = "stop"
	RestartJob JobKind = "restart"
	ReloadJob  JobKind = "reload"
)

// Queue queues a job in one of the modes of systemctl's --job-mode. If the context of wait ends
// first, systemd continues the job.
func (b *Client) Queue(
	ctx context.Context, kind JobKind, name, mode string,
) (wait func(context.Context) (string, error), err error) {
	j := &queuedJob{bus: b, kind: kind, unit: name, done: make(chan string, 1)}
	ask := (*sysd.Conn).StartUnitContext
	switch kind {
	case StopJob:
		ask = (*sysd.Conn).StopUnitContext
	case RestartJob:
		before, err := b.Activity(ctx, name)
		if err != nil {
			return nil, err
		}
		ask, j.invocation = (*sysd.Conn).RestartUnitContext, before.Invocation
	case ReloadJob:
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
func (b *Client) Hold(ctx context.Context, name string) (release func()) {
	conn, err := b.queryConn()
	if err != nil {
		return func() {}
	}
	manager := conn.Object(busName, managerPath)
	manager.Go(managerInterface+".RefUnit", dbus.FlagNoReplyExpected, nil, name)
	return func() { manager.Go(managerInterface+".UnrefUnit", dbus.FlagNoReplyExpected, nil, name) }
}

// change makes a call about a unit on the connection for changes.
func (b *Client) change(ctx context.Context, name string, call func(context.Context, *sysd.Conn) error) error {
	if err := CheckName(name); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	return b.send(ctx, name, call)
}

// send makes a call on the connection for changes. The call must be safe to repeat.
func (b *Client) send(ctx context.Context, what string, call func(context.Context, *sysd.Conn) error) error {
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
func (b *Client) EnableFile(ctx context.Context, name string) (carries bool, err error) {
	err = b.change(ctx, name, func(ctx context.Context, conn *sysd.Conn) (err error) {
		carries, _, err = conn.EnableUnitFilesContext(ctx, []string{name}, false, false)
		return err
	})
	return carries, err
}

// DisableFile removes the links from /etc.
func (b *Client) DisableFile(ctx context.Context, name string) error {
	return b.change(ctx, name, func(ctx context.Context, conn *sysd.Conn) error {
		_, err := conn.DisableUnitFilesContext(ctx, []string{name}, false)
		return err
	})
}

// MaskFile links a unit's name in /etc to /dev/null, or removes that link.
func (b *Client) MaskFile(ctx context.Context, name string, masked bool) error {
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

// DaemonReload returns when the generators have run and all unit files are read.
func (b *Client) DaemonReload(ctx context.Context) error {
	return b.send(ctx, "daemon-reload", func(ctx context.Context, conn *sysd.Conn) error { return conn.ReloadContext(ctx) })
}

// ResetFailed clears a unit's failed state and its start counter.
func (b *Client) ResetFailed(ctx context.Context, name string) error {
	return b.change(ctx, name, func(ctx context.Context, conn *sysd.Conn) error { return conn.ResetFailedUnitContext(ctx, name) })
}
