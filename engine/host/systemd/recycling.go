package systemd

import (
	"context"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
)

// runsAfterExit returns the runs of a service if it has exited since it had the properties was. Otherwise it spares the journal.
func (u *Units) runsAfterExit(ctx context.Context, was, now sdbus.Properties) verdict.History {
	if !hasExited(was, now) {
		return nil
	}
	return u.history(ctx, now.ID)
}

func hasExited(was, now sdbus.Properties) bool {
	return now.Restarts > was.Restarts || now.WaitsToRestart()
}

// settledProperties returns the properties of a unit. If a worker's run is just ending, it returns those after that end.
func (u *Units) settledProperties(ctx context.Context, name string) (sdbus.Properties, error) {
	p, err := u.manager.Properties(ctx, name)
	if err != nil {
		return p, err
	}
	return afterEndOfRun(ctx, u.manager, p)
}

// hasJournal reports whether the units are those of a real system, whose journal can be read.
func (u *Units) hasJournal() bool { return u.Reloaded != nil }

// history returns the runs of a unit, or none if they are unknown. Then no exit is excused.
func (u *Units) history(ctx context.Context, unit string) verdict.History {
	if !u.hasJournal() {
		return nil
	}
	history, err := unitlog.Histories(ctx, unit)
	if err != nil {
		return nil
	}
	return history[unit]
}

// nextRun returns the properties of a service that has recycled, once its restart is over.
func (u *Units) nextRun(ctx context.Context, p sdbus.Properties) (sdbus.Properties, error) {
	if !AwaitRestart(ctx, u.manager, p) {
		return p, nil
	}
	return u.manager.Properties(ctx, p.ID)
}

// unhealthy returns why an active unit fails its probe, or "". A worker that recycles during the probe is asked again in its next run.
func (u *Units) unhealthy(ctx context.Context, p sdbus.Properties, h *host.UnitHealth, freshness string) string {
	why := u.failsProbe(ctx, p, h, freshness)
	if why == "" || !u.hasJournal() {
		return why
	}
	now, err := u.settledProperties(ctx, p.ID)
	// Without a change to compare with, failures cannot be told from a crash loop.
	if err != nil || !hasExited(p, now) || !u.history(ctx, p.ID).EndedAsPlanned() {
		return why
	}
	if now, err = u.nextRun(ctx, now); err == nil {
		err = u.probeFor(ctx, now, *h, startingTime)
	}
	if err != nil {
		return err.Error()
	}
	return ""
}
