package systemd

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/fault"
)

const (
	probeInterval = 250 * time.Millisecond
	// steadyTime is how long a started unit must stay healthy. A single answer would hide a crash right after it.
	steadyTime = time.Second
	// A check repeats a failed probe for retryTime, or for up to startingTime if the unit's timeout since its start is not over.
	retryTime, startingTime = 2 * probeInterval, 5 * time.Second
)

// portOwners returns the units that may own the port of a probe, or nil if that cannot be verified.
func portOwners(p Properties, h host.UnitHealth) []string {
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
func graceLeft(p Properties, h host.UnitHealth) time.Duration {
	return min(h.Timeout, h.Timeout-time.Since(time.Unix(0, p.ActiveEnter)))
}

// probeFor repeats a probe until it passes or the time is over.
func (u *Units) probeFor(ctx context.Context, p Properties, h host.UnitHealth, patience time.Duration) error {
	for end := time.Now().Add(patience); ; Sleep(ctx, probeInterval) {
		if err := u.Probe(ctx, h, portOwners(p, h)); err == nil || ctx.Err() != nil || !time.Now().Before(end) {
			return err
		}
	}
}

// failsProbe returns why the present run of an active unit fails its probe, or "".
func (u *Units) failsProbe(ctx context.Context, p Properties, h *host.UnitHealth, freshness string) string {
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
	if p.Restarts == 0 {
		return ""
	}
	// A service in a crash loop answers between its crashes.
	Sleep(ctx, max(probeInterval, min(steadyTime, graceLeft(p, *h))))
	switch now, err := u.manager.Activity(ctx, p.ID); {
	case err != nil:
		return err.Error()
	case now.Restarts > p.Restarts || !now.Running():
		return "it exited right after answering"
	}
	return ""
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

// awaitHealth waits until one invocation of a unit has passed its probe for steadyTime. It fails as soon as the unit exits.
func (w *Writer) awaitHealth(ctx context.Context, j *job) error {
	var since time.Time // of the first in a row of passed probes
	for known, end := j.known, time.Now().Add(j.health.Timeout); ; Sleep(ctx, probeInterval) {
		failure := w.units.Probe(ctx, *j.health, portOwners(known, *j.health))
		p, err := w.units.settledProperties(ctx, j.Name)
		switch {
		case ctx.Err() != nil:
			return fault.New(fault.CodeOf(ctx.Err()), "%s: interrupted while waiting for its health probe: %w", j.Name, ctx.Err())
		case err != nil:
			return err
		case time.Now().Before(end) && w.units.hasRecycled(ctx, known, p, j.queued):
			if !since.IsZero() { // it was healthy until its usual end
				return nil
			}
			if known, err = w.units.nextRun(ctx, p); err != nil {
				return err
			}
			continue
		case p.Restarts > known.Restarts:
			return fault.New(fault.Failed, "%s exited before it proved healthy, and systemd restarted it%s", j.Name, logHint(j.Name, p))
		case p.waitsToRestart(), !p.Running() && p.Job != "restart" && p.Job != "start":
			return fault.New(fault.Failed, "%s", notUpText(j.Name, p))
		case p.Invocation != known.Invocation || !p.Running():
			known, failure = p, fault.New(fault.Failed, "something else restarted it")
		}
		switch {
		case failure != nil && time.Now().After(end):
			return fault.New(fault.Failed, "%s is not healthy after %v: %v%s", j.Name, j.health.Timeout, failure, logHint(j.Name, p))
		case failure != nil:
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		case time.Since(since) >= steadyTime:
			return nil
		}
	}
}
