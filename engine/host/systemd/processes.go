package systemd

import (
	"context"
	"fmt"
	"time"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
)

// noWorkers takes the place of the SubState of a service whose nginx has no worker.
const noWorkers = "no-workers"

// LacksWorkers reports whether a running service is an nginx that serves nothing. systemd calls it
// active, and its master keeps the ports open.
func LacksWorkers(ctx context.Context, p sdbus.Properties) bool {
	if p.SubState != "running" {
		return false
	}

	master := fmt.Sprint(p.MainPID)
	end := time.Now().Add(verdict.LongestWithoutWorker)
	for ; isIdleMaster(master); sdbus.Sleep(ctx, nginxStep) {
		if ctx.Err() != nil || time.Now().After(end) {
			return true
		}
	}
	return false
}

// keepsDaemon reports whether a oneshot service has left a process running, which its job may end.
func (w *Writer) keepsDaemon(ctx context.Context, p sdbus.Properties) bool {
	bus, isReal := w.control.(*Bus)
	if !isReal || p.Type != "oneshot" || p.SubState != "exited" {
		return false
	}

	has, err := bus.HasProcesses(ctx, p.ID)
	return has || err != nil
}
