package systemd

import (
	"cmp"
	"context"
	"time"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
)

// watchForLoop watches a running service that may only be between two crashes, until its run has outlasted the failed one before it.
// It reports whether it has watched, and whether the loop has gone on. Only the journal shows how the last run has ended.
func (u *Units) watchForLoop(ctx context.Context, p sdbus.Properties) (watched, loops bool) {
	present := verdict.Service{Phase: phaseOf(p), Age: time.Since(time.Unix(0, p.ActiveEnter)), Restarts: int(p.Restarts), Declared: true}
	if !mayLoop(present) {
		return false, false
	}
	present.Last = u.lastEnd(ctx, p.ID)
	answer := verdict.Stays(present, verdict.AfterExit)
	if answer.Outlook != verdict.MustWait || !isPartOfLoop(present.Last, p.Restarts) {
		return false, false
	}

	awaitNextExit(ctx, u.manager, p.ID, p.Restarts, answer.Wait)
	now, err := u.settledProperties(ctx, p.ID)
	switch {
	case err != nil || !hasExited(p, now): // the caller asks again, so it sees an error itself
		return true, false
	case now.WaitsToRestart():
		return true, verdict.Stays(afterExit(now), verdict.AfterExit).Fails()
	}
	return true, isPartOfLoop(u.lastEnd(ctx, p.ID), now.Restarts)
}

// lastEnd returns how the latest run of a service has ended. A run that was too short to do any
// work has failed, whatever its exit status.
func (u *Units) lastEnd(ctx context.Context, unit string) verdict.Exit {
	exit := u.history(ctx, unit).LastEnd()
	if exit.Lasted > 0 && exit.Lasted < verdict.ShortestWork {
		exit.Failure = cmp.Or(exit.Failure, "unknown")
	}
	return exit
}

// isBetweenFailures reports whether systemd is restarting a service whose last attempt has not
// worked. A database that recovers from a crash after a long run is only starting.
func (u *Units) isBetweenFailures(ctx context.Context, p sdbus.Properties) bool {
	isQueued := sdbus.IsDown(p) && p.Job == "start"
	isOnItsWay := isQueued || p.InTransition() && p.Job != "stop"
	if !isOnItsWay || p.Restarts == 0 || p.WaitsToRestart() {
		return false
	}
	if lastExitOf(p).Lasted < verdict.ShortestWork {
		return true
	}

	// An attempt that fails before the service is active leaves the times of the last good run.
	attempt, isKnown := u.history(ctx, p.ID).LastExit()
	return isKnown && attempt.Start.UnixNano() > p.ActiveExit
}

// mayLoop reports whether a running service was restarted so recently that its last exit matters.
func mayLoop(s verdict.Service) bool {
	s.Last = verdict.Exit{Lasted: time.Hour, Failure: "unknown"} // no exit asks for a longer proof
	isUnproven := verdict.Stays(s, verdict.AfterExit).Outlook == verdict.MustWait
	return s.Phase == verdict.Running && isUnproven && s.Restarts > 0
}

// isPartOfLoop reports whether a service has failed, and would have counted as in a loop if it had been seen right afterwards.
func isPartOfLoop(exit verdict.Exit, restarts uint32) bool {
	pausing := verdict.Service{Phase: verdict.Pausing, Restarts: int(restarts), Last: exit}
	return !exit.AsPlanned() && verdict.Stays(pausing, verdict.AfterExit).Outlook == verdict.Loops
}
