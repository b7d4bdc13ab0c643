package systemd

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
)

const (
	probeInterval = 250 * time.Millisecond
	// A check repeats a failed probe for retryTime, or for up to startingTime if the unit's timeout since its start is not over.
	retryTime, startingTime = 2 * probeInterval, 5 * time.Second
)

// portOwners returns the units that may own the port of a probe, or nil if that cannot be verified.
func portOwners(p sdbus.Properties, h host.UnitHealth) []string {
	if p.StoredFiles > 0 {
		return nil // the socket can be from the control group of an earlier invocation
	}
	owners := slices.Concat([]string{p.ID, h.Listener}, p.Parts, p.TriggeredBy)
	if slices.ContainsFunc(owners, func(name string) bool { return strings.HasSuffix(name, ".socket") }) {
		owners = append(owners, "init.scope") // systemd itself listens
	}
	return owners
}

// graceLeft returns how much longer an active unit may take to become healthy.
func graceLeft(p sdbus.Properties, h host.UnitHealth) time.Duration {
	return min(h.Timeout, h.Timeout-time.Since(time.Unix(0, p.ActiveEnter)))
}

// probeFor repeats a probe until it passes or the time is over.
func (u *Units) probeFor(ctx context.Context, p sdbus.Properties, h host.UnitHealth, patience time.Duration) error {
	for end := time.Now().Add(patience); ; sdbus.Sleep(ctx, probeInterval) {
		if err := u.Probe(ctx, h, portOwners(p, h)); err == nil || ctx.Err() != nil || !time.Now().Before(end) {
			return err
		}
	}
}

// failsProbe returns why the present run of an active unit fails its probe, or "".
func (u *Units) failsProbe(ctx context.Context, p sdbus.Properties, h *host.UnitHealth, freshness string) string {
	if h == nil || u.Probe == nil || !p.Running() || p.ActiveState == "activating" {
		return ""
	}
	patience := max(retryTime, min(startingTime, graceLeft(p, *h)))
	if freshness == Stale || freshness == Outdated {
		patience = retryTime // it needs a restart or reload anyway, and its old configuration may never pass
	}
	if err := u.probeFor(ctx, p, *h, patience); err != nil {
		return err.Error()
	}
	return u.exitsAfterProbe(ctx, p, *h)
}

// exitsAfterProbe returns why a unit that has just passed its probe is not healthy after all, or "".
func (u *Units) exitsAfterProbe(ctx context.Context, p sdbus.Properties, h host.UnitHealth) string {
	answer := verdict.Stays(verdict.Service{Phase: verdict.Running, Restarts: int(p.Restarts)}, verdict.AfterProbeOfCheck)
	if answer.Outlook == verdict.StaysUp {
		return ""
	}
	sdbus.Sleep(ctx, max(probeInterval, min(answer.Wait, graceLeft(p, h))))
	now, err := u.manager.Activity(ctx, p.ID)
	if err != nil {
		return err.Error()
	}
	observed := verdict.Service{Phase: probedPhaseOf(now), Restarts: int(now.Restarts), Replaced: now.Restarts > p.Restarts}
	if verdict.Stays(observed, verdict.AfterProbeOfCheck).Fails() {
		return "it exited right after answering"
	}
	return ""
}

// probedPhaseOf returns the phase of a unit that has a probe. Such a unit runs as soon as it
// starts, since the probe shows when it is ready.
func probedPhaseOf(p sdbus.Properties) verdict.Phase {
	if p.Running() {
		return verdict.Running
	}
	return phaseOf(p)
}

// spareStarting turns the restart of an unhealthy unit into a wait if the unit is only slow: a package or the boot has just started it.
func (w *Writer) spareStarting(ctx context.Context, j *job) {
	if j.health == nil || j.ended || j.Kind != host.RestartUnit || j.was.State != Fresh {
		return
	}
	if left := graceLeft(j.before, *j.health); left > 0 && w.units.probeFor(ctx, j.before, *j.health, left) == nil {
		j.Kind = host.StartUnit
	}
}

// verify watches the started units and waits for their probes. The next groups of the apply wait for the probes too.
func (w *Writer) verify(ctx context.Context, jobs []*job) {
	if slices.ContainsFunc(jobs, func(j *job) bool { return j.health != nil }) {
		ctx = host.WhenStarted(ctx, func() {})
	}
	w.watch(ctx, jobs)
	var all sync.WaitGroup
	for _, j := range jobs {
		if j.health != nil && j.err == nil {
			all.Go(func() { j.err = w.awaitHealth(ctx, j) })
		}
	}
	all.Wait()
}

// awaitHealth waits until one invocation of a unit has passed its probe for long enough. It fails as soon as the unit exits.
func (w *Writer) awaitHealth(ctx context.Context, j *job) error {
	end := time.Now().Add(j.health.Timeout)
	if j.nginx.isProven { // the site keeps the time that the watch has not used
		end = end.Add(verdict.AfterStart.Proof())
	}

	var since time.Time // of the first in a row of passed probes
	for known := j.known; ; sdbus.Sleep(ctx, probeInterval) {
		failure := w.units.Probe(ctx, *j.health, portOwners(known, *j.health))
		p, err := w.units.settledProperties(ctx, j.Name)
		if ctx.Err() != nil {
			return fault.New(fault.CodeOf(ctx.Err()), "%s: interrupted while waiting for its health probe: %w", j.Name, ctx.Err())
		}
		if err != nil {
			return err
		}
		observed := w.observeProbed(ctx, j, known, p, since, end)
		isOtherRun := p.Invocation != known.Invocation || !p.Running()
		if isOtherRun {
			failure = fault.New(fault.Failed, "something else restarted it")
		}
		observed.Unhealthy = failure != nil
		answer := verdict.Stays(observed, verdict.AfterStartWithProbe)
		if answer.Outlook != verdict.MustWait {
			return j.healthError(answer, observed, p, failure)
		}

		switch {
		case answer.Recycled:
			known, err = w.units.nextRun(ctx, p)
			if err != nil {
				return err
			}
		case isOtherRun:
			known = p
			since = time.Time{}
		case observed.Unhealthy:
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		}
	}
}

// observeProbed returns what has become of the known run of a unit, which has passed its probe since a time and must do so by another.
func (w *Writer) observeProbed(ctx context.Context, j *job, known, p sdbus.Properties, since, end time.Time) verdict.Service {
	observed := verdict.Service{Phase: probedPhaseOf(p), Replaced: p.Restarts > known.Restarts, Changed: w.began}
	isRestartedByOthers := !p.WaitsToRestart() && (p.Job == "restart" || p.Job == "start")
	if isRestartedByOthers {
		observed.Phase = verdict.Running
	}
	if time.Now().Before(end) {
		observed.Runs = w.units.runsAfterExit(ctx, known, p)
	}
	if !since.IsZero() {
		observed.Age = time.Since(since)
	}
	observed.Overdue = time.Now().After(end)
	return observed
}

// healthError explains the answer with which the wait for a probe has ended. It is nil if the unit stays up.
func (j *job) healthError(answer verdict.Answer, observed verdict.Service, p sdbus.Properties, failure error) error {
	switch {
	case !answer.Fails():
		return nil
	case observed.Replaced:
		return fault.New(fault.Failed, "%s exited before it proved healthy, and systemd restarted it%s", j.Name, logHint(j.Name, p))
	case observed.Phase != verdict.Running:
		return fault.New(fault.Failed, "%s", notUpText(j.Name, p))
	}
	return fault.New(fault.Failed, "%s is not healthy after %v: %v%s", j.Name, j.health.Timeout, failure, logHint(j.Name, p))
}
