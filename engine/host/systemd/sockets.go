package systemd

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/sdbus"
)

// waiter returns when a job has ended.
type waiter = func(context.Context) (result string, err error)

// runningServices returns the services of a socket that run. systemd starts no socket while its service runs. It returns nothing for
// other units, nor for a socket with Accept=yes: each of its connections has a service of its own, which a restart leaves alone.
func (w *Writer) runningServices(ctx context.Context, socket sdbus.Properties) []string {
	if !strings.HasSuffix(socket.ID, ".socket") || socket.Accept {
		return nil
	}
	var running []string
	for _, name := range socket.Triggers {
		if p, err := w.units.manager.Activity(ctx, name); err == nil && !sdbus.IsDown(p) {
			running = append(running, name)
		}
	}
	return running
}

// begin passes the job of a unit on to systemd. The restart of a socket whose service runs includes those of its other sockets in jobs, so
// that the service restarts once.
func (w *Writer) begin(ctx context.Context, j *job, jobs []*job) (waiter, error) {
	if services := w.runningServices(ctx, j.before); j.Kind == host.RestartUnit && len(services) > 0 {
		sockets := []string{j.Name}
		for _, other := range jobs {
			if other != j && !other.ended && other.Kind == host.RestartUnit && slices.Equal(w.runningServices(ctx, other.before), services) {
				sockets = append(sockets, other.Name)
			}
		}
		return w.restartSockets(ctx, sockets, services)
	}
	asking, cancel := context.WithTimeout(ctx, sdbus.CallTimeout)
	defer cancel()
	return w.control.Job(asking, j.Kind, j.Name)
}

// stopWith returns the units, active or about to start, that systemd stops together with others, such as those that require them. It
// would not start them again. Targets are left out, because with them would start everything that they want.
func (w *Writer) stopWith(ctx context.Context, names []string) []string {
	all := slices.Clone(names)
	for i := 0; i < len(all); i++ {
		p, _ := w.units.manager.Properties(ctx, all[i]) // one that cannot be asked about cannot be started either
		for _, name := range p.StopWith {
			if by, err := w.units.manager.Properties(ctx, name); err == nil && (!sdbus.IsDown(by) || by.Job == "start") && !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return slices.DeleteFunc(all[len(names):], func(name string) bool { return strings.HasSuffix(name, ".target") })
}

// restartSockets restarts sockets whose services run. They stop before that and start after it, and so do the units that stop with them.
// The waiter is that of the first socket.
func (w *Writer) restartSockets(ctx context.Context, sockets, services []string) (waiter, error) {
	again := append(w.stopWith(ctx, services), services...)
	stopped, err := w.queueAll(ctx, host.StopUnit, services)
	if err != nil { // some of them may stop already
		_, _ = w.queueAll(ctx, host.StartUnit, again)
		return nil, err
	}
	// systemd lets these jobs wait for the services, so that no connection starts them again in between.
	restarted, err := w.queueAll(ctx, host.RestartUnit, sockets)
	bounded, cancel := context.WithTimeout(ctx, longestJob)
	defer cancel()
	for _, wait := range stopped {
		_, waited := wait(bounded)
		err = cmp.Or(err, waited)
	}
	started, queued := w.queueAll(ctx, host.StartUnit, again)
	if err = cmp.Or(err, queued); err != nil {
		return nil, err
	}
	return func(ctx context.Context) (string, error) {
		result, err := restarted[0](ctx)
		for i, wait := range started {
			// A socket that has other services too cancels the start, and starts the service itself.
			if result, waited := wait(ctx); waited == nil && result != "done" && result != "canceled" {
				err = cmp.Or(err, error(fault.New(fault.Failed, "%s was stopped in order to restart %s, and did not start again: journalctl -u '%s' says more",
					again[i], sockets[0], again[i])))
			}
		}
		return result, err
	}, nil
}

func (w *Writer) queueAll(ctx context.Context, kind host.UnitJobKind, names []string) ([]waiter, error) {
	waits := make([]waiter, len(names))
	for i, name := range names {
		var err error
		if waits[i], err = w.control.Job(ctx, kind, name); err != nil {
			return nil, err
		}
	}
	return waits, nil
}
