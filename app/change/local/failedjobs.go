package local

import (
	"context"
	"slices"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/status"
)

// FailedJobs asks systemd for the failed jobs of the declared timers. It omits the scheduled check,
// which has a state of its own.
func (s State) FailedJobs(ctx context.Context) ([]doctor.Finding, error) {
	timers, err := status.Timers(FS(), string(s))
	timers = slices.DeleteFunc(timers, func(name string) bool { return name == schedule.Name+".timer" })
	return doctor.FailedJobs(ctx, timers), err
}
