package serve

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history/withheld"
)

// wantedSchedule returns the interval for which a request's catalog is planned. A member of a hub has none, because its agent checks it.
func wantedSchedule(r *remote.Request) schedule.Interval {
	if local.State(r.StateDir).JoinedAs() != "" {
		return schedule.Never
	}
	return r.Schedule
}

// scheduleRole returns the role that gyrum adds to the catalog of a request, or "".
func scheduleRole(r *remote.Request) string {
	host := r.ScheduledHost()
	adopts := r.Kind == remote.Adopt && r.Command == nil
	if r.Schedule != "" && !adopts {
		return host.Role(wantedSchedule(r), r.AlertPrograms)
	}
	if installed := host.Installed(); installed.IsSet() { // the timer is neither drift nor something to adopt
		return host.Role(installed, host.InstalledPrograms())
	}
	return ""
}

// doWithSchedule executes a change for a controller, and keeps the scheduled check in step with it.
func (s *Session) doWithSchedule(ctx context.Context, runner change.Runner, q change.Request) (*change.Outcome, error) {
	r := s.Request
	host := r.ScheduledHost()
	if !wantedSchedule(r).IsSet() && !host.HasRecords() {
		return runner.Do(ctx, q)
	}
	if end, err := host.BeginChange(); err == nil { // otherwise a check still waits for the apply's own lock
		defer end()
	}
	if q.Kind == change.Apply && wantedSchedule(r).IsSet() {
		if err := host.KeepProgram(r.Program); err != nil {
			return &change.Outcome{}, fmt.Errorf("nothing was changed: cannot keep the program for the scheduled check: %w", err)
		}
	}
	outcome, failed := runner.Do(ctx, q)
	ctx = context.WithoutCancel(ctx)
	// After a cleanup, the earlier catalog would miss what the cleanup has removed.
	bringsCatalog := q.Kind == change.Apply || q.Kind == change.Cleanup && host.HasUnits()
	if bringsCatalog && outcome.Result != nil {
		if err := s.recordApplied(ctx, outcome.Result.Executed); err != nil {
			s.program.Say("this catalog was not stored for the scheduled check: %v", err)
			failed = cmp.Or(failed, exit.With(drift.ExitError, nil))
		}
	}
	if outcome.Result != nil || outcome.Outage != nil || q.Reject {
		if err := host.Refresh(ctx); err != nil {
			s.program.Say("warning: the scheduled check was not updated: %v", err)
		}
	}
	return outcome, failed
}

// recordApplied stores the request's catalog for the scheduled check, with the digests of the secrets that the controller has decrypted.
func (s *Session) recordApplied(ctx context.Context, executed *drift.Report) error {
	r := s.Request
	digests := withheld.NewRecorder(slices.Sorted(maps.Keys(r.Secrets)))
	if len(digests.Withheld) > 0 {
		if err := s.recordSecretDigests(ctx, digests); err != nil {
			s.program.Say("warning: the scheduled check cannot compare the secrets: %v", err)
		}
	}
	applied := schedule.Applied{Run: executed.RunID, Host: r.Host, Interval: wantedSchedule(r), Role: s.OwnRole, Secrets: digests, Types: r.Types,
		FailOnProblems: r.FailOnProblems}
	return r.ScheduledHost().Record(applied, r.Catalog, len(executed.Items) > 0)
}

// recordSecretDigests checks the resources with withheld secrets, also those that the apply has left out.
func (s *Session) recordSecretDigests(ctx context.Context, digests *withheld.Digests) error {
	c := s.program.Config()
	c.SecretDigests = digests
	e, err := engine.Open(c)
	if err != nil {
		return err
	}
	defer e.Close()
	var selection plan.Selection
	for _, res := range e.Target().Resources {
		for _, ref := range res.Secrets {
			if digests.Withholds(path.Clean(ref.Name)) && !slices.Contains(selection.Only, res.ID) {
				selection.Only = append(selection.Only, res.ID)
			}
		}
	}
	_, err = e.Check(ctx, engine.CheckOptions{Selection: selection})
	return err
}
