package systemd

import (
	"context"
	"time"

	"gyrum.ai/internal/verdict"
)

const (
	// restartPatience is how long after a service's exit its restart is still awaited.
	restartPatience = 35 * time.Second
	// longestTrial limits how long a service that had failed is watched after its restart.
	longestTrial = 10 * time.Second
	// A service that has failed fewRestarts times is taken for a loop, unless its last run lasted for settledRun.
	fewRestarts = 3
	settledRun  = longestTrial
	restartPoll = 100 * time.Millisecond
)

// AwaitRestart waits until systemd has restarted a service that has just exited, and reports whether it has waited. The pause between
// two runs of a worker, or after a single failure, says nothing about the service. It does not wait for a service that is in a loop.
func AwaitRestart(ctx context.Context, m Manager, p Properties) bool {
	// The caller asks again, so it sees any error of these queries itself.
	wasEnding := p.isEndingRun()
	p, err := afterEndOfRun(ctx, m, p)
	if err != nil || !p.restartIsPending() {
		return wasEnding
	}
	deadline := time.Unix(0, p.activeExit).Add(restartPatience)
	restarts := p.Restarts
	if p.SubState == "auto-restart" {
		restarts++
	}
	for ctx.Err() == nil && time.Now().Before(deadline) {
		Sleep(ctx, restartPoll)
		now, err := m.Activity(ctx, p.ID)
		exitedAgain := now.SubState == "auto-restart" && now.Restarts >= restarts
		if err != nil || exitedAgain || now.ActiveState == "failed" {
			return true
		}
		if now.ActiveState == "active" {
			break
		}
	}
	if !p.endedAsPlanned() {
		awaitNextExit(ctx, m, p.ID, min(p.lastRun()+time.Second, longestTrial))
	}
	return true
}

// afterEndOfRun returns the properties of a service once systemd has cleaned up after a run that is ending. Only then does systemd
// show whether it will restart the service. For any other unit, it returns p.
func afterEndOfRun(ctx context.Context, m Manager, p Properties) (Properties, error) {
	if !p.isEndingRun() {
		return p, nil
	}
	deadline := time.Unix(0, p.activeExit).Add(restartPatience)
	for ctx.Err() == nil && time.Now().Before(deadline) {
		Sleep(ctx, restartPoll)
		now, err := m.Activity(ctx, p.ID)
		if err != nil || now.ActiveState != "deactivating" {
			break
		}
	}
	return m.Properties(ctx, p.ID)
}

// isEndingRun reports whether a service that systemd may restart is stopping, although nobody has asked it to.
func (p Properties) isEndingRun() bool {
	return p.ActiveState == "deactivating" && p.Job == "" && p.mayRestart
}

// awaitNextExit returns when a service is not active, or when the time is over. A service that fails regularly must not pass for
// healthy because it was seen right after its start.
func awaitNextExit(ctx context.Context, m Manager, name string, limit time.Duration) {
	deadline := time.Now().Add(limit)
	for ctx.Err() == nil && time.Now().Before(deadline) {
		now, err := m.Activity(ctx, name)
		if err != nil || now.ActiveState != "active" {
			return
		}
		Sleep(ctx, restartPoll)
	}
}

// restartIsPending reports whether a service has worked, has exited, and is about to run again.
func (p Properties) restartIsPending() bool {
	isStartingAgain := p.ActiveState == "activating" && p.Restarts > 0
	if !p.waitsToRestart() && !isStartingAgain {
		return false
	}
	isDueSoon := p.restartDelay < restartPatience && time.Since(time.Unix(0, p.activeExit)) < restartPatience
	if !isDueSoon || p.lastRun() < verdict.ShortestWork {
		return false
	}
	return p.endedAsPlanned() || p.Restarts < fewRestarts || p.lastRun() >= settledRun
}

// lastRun returns how long a unit that is not active was active the last time.
func (p Properties) lastRun() time.Duration { return time.Duration(p.activeExit - p.ActiveEnter) }

// endedAsPlanned reports whether a service that was active has exited cleanly, or has reached its RuntimeMaxSec=.
func (p Properties) endedAsPlanned() bool { return p.Result == "success" || p.Result == "timeout" }
