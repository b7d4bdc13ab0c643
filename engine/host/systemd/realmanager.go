package systemd

import (
	"context"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/sdbus"
	"sync"
	"sync/atomic"
)

// Bus is the service manager of this machine. It implements Manager and Control, and works around
// systemd's faults in a daemon-reload. The zero value is ready to use.
type Bus struct {
	sdbus.Client
	// restarting is held during restartTimers.
	restarting sync.Mutex
	// beforeTimers is when the timers of its last call got their files. The manager reports only
	// a later load.
	beforeTimers atomic.Int64
}

// Job queues a job. If the context of wait ends first, systemd continues the job.
func (b *Bus) Job(ctx context.Context, kind host.UnitJobKind, name string) (wait func(context.Context) (string, error), err error) {
	return b.Queue(ctx, sdbus.JobKind(kind), name, "replace")
}

// restartAlone restarts a unit without the units that require it, and returns the job's result.
func (b *Bus) restartAlone(ctx context.Context, name string) (string, error) {
	wait, err := b.Queue(ctx, sdbus.RestartJob, name, "ignore-requirements")
	if err != nil {
		return "", err
	}

	bounded, cancel := context.WithTimeout(ctx, longestJob)
	defer cancel()
	return wait(bounded)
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
	return b.DaemonReload(ctx)
}
