package sdbus

import (
	"context"
	"errors"
	"time"

	"github.com/godbus/dbus/v5"

	"gyrum.ai/internal/record/fault"
)

// A daemon-reexec, which upgrades of systemd and libc run, closes the private connections, drops the calls in flight and loses the signals
// about jobs. The jobs themselves continue.
const (
	retryPause = 200 * time.Millisecond
	jobPoll    = time.Second
)

// retry repeats a call while a manager that was reachable is away, for at most callTimeout. After that, calls fail at once until one succeeds.
func retry[T any](ctx context.Context, b *Client, call func() (T, error)) (T, error) {
	for deadline := time.Now().Add(CallTimeout); ; Sleep(ctx, retryPause) {
		result, err := call()
		if err == nil {
			b.away.Store(false)
		}
		if err == nil || fault.Of(err).Code != fault.Unavailable || !b.reached.Load() || b.away.Load() || ctx.Err() != nil {
			return result, err
		}
		if time.Now().After(deadline) {
			b.away.Store(true)
		}
	}
}

// queryBus runs a query with retries. Each attempt has callTimeout.
func queryBus[T any](ctx context.Context, b *Client, query func(context.Context, *dbus.Conn) (T, error)) (T, error) {
	return retry(ctx, b, func() (none T, err error) {
		conn, err := b.queryConn()
		if err != nil {
			return none, err
		}
		ctx, cancel := context.WithTimeout(ctx, CallTimeout)
		defer cancel()
		return query(ctx, conn)
	})
}

// queryByName validates a unit name and runs a query about that unit.
func queryByName[T any](ctx context.Context, b *Client, name string, query func(context.Context, *dbus.Conn, string) (T, error)) (none T, err error) {
	if err := CheckName(name); err != nil {
		return none, err
	}
	return queryBus(ctx, b, func(ctx context.Context, conn *dbus.Conn) (T, error) { return query(ctx, conn, name) })
}

// Properties returns the properties of one unit.
func (b *Client) Properties(ctx context.Context, name string) (Properties, error) {
	if IsTemplate(name) && CheckName(name) == nil {
		return template(name), nil
	}
	return queryByName(ctx, b, name, queryProperties)
}

// Activity returns the properties that change when a unit starts, stops or crashes.
func (b *Client) Activity(ctx context.Context, name string) (Properties, error) {
	return queryByName(ctx, b, name, queryActivity)
}

// FileState returns the enable state of a unit file, in systemd's word for it.
func (b *Client) FileState(ctx context.Context, name string) (string, error) {
	return queryByName(ctx, b, name, queryFileState)
}

// Loads returns when the manager read the unit files.
func (b *Client) Loads(ctx context.Context) (Loads, error) {
	return queryBus(ctx, b, queryLoads)
}

// Failed lists the failed units that match a shell pattern.
func (b *Client) Failed(ctx context.Context, pattern string) ([]string, error) {
	return b.InState(ctx, "failed", pattern)
}

// InState lists the units that have a state and match a shell pattern.
func (b *Client) InState(ctx context.Context, state, pattern string) ([]string, error) {
	return queryBus(ctx, b, func(ctx context.Context, conn *dbus.Conn) ([]string, error) {
		return queryInState(ctx, conn, state, pattern)
	})
}

// HasProcesses reports whether anything runs in a unit's control group.
func (b *Client) HasProcesses(ctx context.Context, name string) (bool, error) {
	return queryBus(ctx, b, func(ctx context.Context, conn *dbus.Conn) (bool, error) {
		return hasProcesses(ctx, conn, name)
	})
}

// queuedJob is a job that the manager has accepted.
type queuedJob struct {
	bus  *Client
	id   int
	kind JobKind
	unit string
	// invocation is that of the unit before a restart.
	invocation string
	done       chan string
}

// wait returns the result of the job. If the job ends without a signal, the state of its unit decides.
func (j *queuedJob) wait(ctx context.Context) (string, error) {
	for gone := false; ; gone = j.isGone(ctx) {
		select {
		case result := <-j.done:
			return result, nil
		case <-ctx.Done():
		case <-time.After(jobPoll):
		}
		switch {
		case len(j.done) > 0:
			return <-j.done, nil
		case ctx.Err() != nil:
			return "", fault.New(fault.CodeOf(ctx.Err()), "%s: its %s job has not ended: %w", j.unit, j.kind, ctx.Err())
		case gone:
			p, err := j.bus.Properties(ctx, j.unit)
			return j.resultFrom(p), err
		}
	}
}

// isGone reports whether the manager says that it no longer has the job.
func (j *queuedJob) isGone(ctx context.Context) bool {
	conn, err := j.bus.queryConn()
	if err != nil {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, CallTimeout)
	defer cancel()
	var path dbus.ObjectPath
	return isError(begin(ctx, conn, managerPath, managerInterface+".GetJob", uint32(j.id)).end(&path), busName+".NoSuchJob")
}

func (j *queuedJob) resultFrom(p Properties) string {
	switch {
	case j.kind == StopJob && IsDown(p):
		return "done"
	case j.kind == StopJob, j.invocation != "" && j.invocation == p.Invocation && p.Running():
		return "canceled"
	case !p.Running(), j.kind == ReloadJob && p.ReloadResult != "" && p.ReloadResult != "success":
		return "failed"
	}
	return "done"
}

// isError reports whether err is the D-Bus error of that name.
func isError(err error, name string) bool {
	var e dbus.Error
	return errors.As(err, &e) && e.Name == name
}

// Sleep returns after d or when the context ends.
func Sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}
