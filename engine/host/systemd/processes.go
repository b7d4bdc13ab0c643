package systemd

import (
	"context"
	"fmt"
	"time"

	"github.com/godbus/dbus/v5"

	"gyrum.ai/internal/record/verdict"
)

// noWorkers takes the place of the SubState of a service whose nginx has no worker.
const noWorkers = "no-workers"

// LacksWorkers reports whether a running service is an nginx that serves nothing. systemd calls it
// active, and its master keeps the ports open.
func LacksWorkers(ctx context.Context, p Properties) bool {
	if p.SubState != "running" {
		return false
	}

	master := fmt.Sprint(p.MainPID)
	end := time.Now().Add(verdict.LongestWithoutWorker)
	for ; isIdleMaster(master); Sleep(ctx, nginxStep) {
		if ctx.Err() != nil || time.Now().After(end) {
			return true
		}
	}
	return false
}

// hasProcesses reports whether anything runs in a unit's control group.
func hasProcesses(ctx context.Context, conn *dbus.Conn, name string) (bool, error) {
	var processes [][]any
	err := begin(ctx, conn, managerPath, managerInterface+".GetUnitProcesses", name).end(&processes)
	return len(processes) > 0, explain(name, err)
}

// keepsDaemon reports whether a oneshot service has left a process running, which its job may end.
func (w *Writer) keepsDaemon(ctx context.Context, p Properties) bool {
	bus, isReal := w.control.(*Bus)
	if !isReal || p.Type != "oneshot" || p.SubState != "exited" {
		return false
	}

	has, err := queryBus(ctx, bus, func(ctx context.Context, conn *dbus.Conn) (bool, error) {
		return hasProcesses(ctx, conn, p.ID)
	})
	return has || err != nil
}
