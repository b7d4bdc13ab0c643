package systemd

import (
	"context"
	"time"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
)

// restartPoll is the time between two looks at a service that is between two runs.
const restartPoll = 100 * time.Millisecond

// AwaitRestart waits until systemd has restarted a service that has just exited, and reports whether it has waited. The pause between
// two runs of a worker, or after a single failure, says nothing about the service. It does not wait for a service that is in a loop.
func AwaitRestart(ctx context.Context, m Manager, p sdbus.Properties) bool {
	// The caller asks again, so it sees any error of these queries itself.
	wasEnding := isEndingRun(p)
	p, err := afterEndOfRun(ctx, m, p)
	if err != nil || !isBetweenRuns(p) {
		return wasEnding
	}
	answer := verdict.Stays(afterExit(p), verdict.AfterExit)
	if answer.Outlook != verdict.MustWait {
		return wasEnding
	}
	deadline := time.Now().Add(answer.Wait)
	restarts := p.Restarts
	if p.SubState == "auto-restart" {
		restarts++
	}
	for ctx.Err() == nil && time.Now().Before(deadline) {
		sdbus.Sleep(ctx, restartPoll)
		now, err := m.Activity(ctx, p.ID)
		exitedAgain := now.SubState == "auto-restart" && now.Restarts >= restarts
		if err != nil || exitedAgain || now.ActiveState == "failed" {
			return true
		}
		if now.ActiveState == "active" || wasStopped(ctx, m, p.ID, now) {
			break
		}
	}
	nextRun := verdict.Service{Phase: verdict.Running, Last: lastExitOf(p)}
	awaitNextExit(ctx, m, p.ID, restarts, verdict.Stays(nextRun, verdict.AfterExit).Wait)
	return true
}

// wasStopped reports whether a unit with this activity is inactive and has no job. A restart passes
// through that state too, but its job remains while it waits for other units.
func wasStopped(ctx context.Context, m Manager, name string, activity sdbus.Properties) bool {
	if activity.ActiveState != "inactive" {
		return false
	}

	// Only the full properties have the job.
	p, err := m.Properties(ctx, name)
	return err == nil && p.ActiveState == "inactive" && p.Job == ""
}

// afterEndOfRun returns the properties of a service once systemd has cleaned up after a run that is ending. Only then does systemd
// show whether it will restart the service. For any other unit, it returns p.
func afterEndOfRun(ctx context.Context, m Manager, p sdbus.Properties) (sdbus.Properties, error) {
	if !isEndingRun(p) {
		return p, nil
	}
	deadline := time.Now().Add(verdict.Stays(afterExit(p), verdict.AfterExit).Wait)
	for ctx.Err() == nil && time.Now().Before(deadline) {
		sdbus.Sleep(ctx, restartPoll)
		now, err := m.Activity(ctx, p.ID)
		if err != nil || now.ActiveState != "deactivating" {
			break
		}
	}
	return m.Properties(ctx, p.ID)
}

// isEndingRun reports whether a service that systemd may restart is stopping, although nobody has asked it to.
func isEndingRun(p sdbus.Properties) bool {
	return p.ActiveState == "deactivating" && p.Job == "" && p.MayRestart
}

// isDueForRestart reports whether a service has exited, and its pause has begun or is about to.
func isDueForRestart(p sdbus.Properties) bool {
	isEndingStart := p.ActiveState == "deactivating" && p.Job == "start" && p.MayRestart
	return p.WaitsToRestart() || isEndingRun(p) || isEndingStart
}

// awaitNextExit returns when a service is not active or has more restarts, or when the time is over. A service that fails regularly must
// not pass for healthy because it was seen right after its start.
func awaitNextExit(ctx context.Context, m Manager, name string, restarts uint32, limit time.Duration) {
	deadline := time.Now().Add(limit)
	for ctx.Err() == nil && time.Now().Before(deadline) {
		now, err := m.Activity(ctx, name)
		hasEnded := now.ActiveState != "active" || now.Restarts > restarts
		if err != nil || hasEnded {
			return
		}
		sdbus.Sleep(ctx, restartPoll)
	}
}

// isBetweenRuns reports whether a service has exited, and systemd is about to restart it or is doing so.
func isBetweenRuns(p sdbus.Properties) bool {
	isStartingAgain := p.ActiveState == "activating" && p.Restarts > 0
	return p.WaitsToRestart() || isStartingAgain
}

func phaseOf(p sdbus.Properties) verdict.Phase { return verdict.PhaseOf(p.ActiveState, p.SubState) }

// afterExit returns the observation of a service that has exited.
func afterExit(p sdbus.Properties) verdict.Service {
	return verdict.Service{Phase: phaseOf(p), Restarts: int(p.Restarts), Last: lastExitOf(p), RestartDelay: p.RestartDelay}
}

// lastExitOf returns how the last run of a unit that is not active has ended.
func lastExitOf(p sdbus.Properties) verdict.Exit {
	return verdict.Exit{
		Lasted:  time.Duration(p.ActiveExit - p.ActiveEnter),
		Ago:     time.Since(time.Unix(0, p.ActiveExit)),
		Failure: verdict.FailureOf(p.Result),
	}
}
