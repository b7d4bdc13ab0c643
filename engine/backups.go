package engine

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/backups"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/tool"
)

// backupWarnings returns the problems of the host's backups that a step carries. A step that acts has
// none, because its backup is not yet as declared.
func (e *Engine) backupWarnings(ctx context.Context, s *plan.Step) (all []drift.Reason) {
	isLast := len(e.target.Resources) > 0 && s.Resource.ID == e.target.Resources[len(e.target.Resources)-1].ID
	if !e.isRunningHost() || s.Acts() || !(isLast || timerOf(&s.Resource) != "") {
		return nil
	}

	// The timer of the first backup that leaves the host carries the missed databases, or
	// else the last resource.
	declared, carrier := e.declared.Backups(), ""
	for _, backup := range declared {
		for _, timer := range e.backupTimers(backup.Role) {
			if carrier == "" && backup.DumpedTo == "" {
				carrier = timer
			}
			if timer == s.Resource.ID && all == nil {
				all = failedBackup(ctx, timerOf(&s.Resource))
			}
		}
	}

	if s.Resource.ID == carrier || (carrier == "" && isLast) {
		all = append(all, e.missedDatabases(declared)...)
	}
	return all
}

func (e *Engine) isRunningHost() bool {
	return e.config.Machine == nil && !e.config.Image && e.tape == nil
}

// jobKey is the key of a function in a context that returns the answer of doctor.FailedJob.
type jobKey struct{ timer string }

// withBackupJobs asks for the results of the backups while a check observes the resources, so that
// the check does not wait for systemd and its journal afterwards. stop ends the queries.
func (e *Engine) withBackupJobs(ctx context.Context) (_ context.Context, stop func()) {
	if !e.isRunningHost() || e.config.Partial {
		return ctx, func() {}
	}

	var queries sync.WaitGroup
	asking, cancel := context.WithCancel(ctx)
	for _, backup := range e.declared.Backups() {
		for _, id := range e.backupTimers(backup.Role) {
			r, _ := e.Resource(id)
			key := jobKey{timerOf(&r)}
			if ctx.Value(key) != nil {
				continue
			}

			answer := sync.OnceValues(func() (string, error) { return doctor.FailedJob(asking, key.timer) })
			queries.Go(func() { _, _ = answer() })
			ctx = context.WithValue(ctx, key, answer)
		}
	}

	return ctx, func() {
		cancel()
		queries.Wait()
	}
}

// timerOf returns the name of a timer that is declared to run, and else "".
func timerOf(r *drift.Resource) string {
	kind, name := r.Owned()
	if kind != drift.Unit || path.Ext(name) != ".timer" {
		return ""
	}

	isEnabled, _ := declares.Enabled(r)
	if r.Text("state") == "started" || (isEnabled && r.Text("state") != "stopped") {
		return name
	}
	return ""
}

// backupTimers returns the ids of the timers that run a role's backups: those whose names say so, or
// else all of the role.
func (e *Engine) backupTimers(role string) []string {
	var all, named []string
	for i := range e.target.Resources {
		r := &e.target.Resources[i]
		isOfRole := r.Role == role || slices.Contains(r.SharedWith, role)
		if !isOfRole || timerOf(r) == "" {
			continue
		}

		all = append(all, r.ID)
		if strings.Contains(r.ID, "backup") || strings.Contains(r.ID, "dump") {
			named = append(named, r.ID)
		}
	}

	if named != nil {
		return named
	}
	return all
}

// failedBackup returns the problem of a timer whose job has failed.
func failedBackup(ctx context.Context, timer string) []drift.Reason {
	answer, isAsked := ctx.Value(jobKey{timer}).(func() (string, error))
	if !isAsked {
		answer = func() (string, error) { return doctor.FailedJob(ctx, timer) }
	}

	job, err := answer()
	if err != nil {
		text := "it is unknown whether the last backup has succeeded: " + err.Error()
		return []drift.Reason{{Code: drift.Uncertain, Text: text}}
	}
	if job == "" {
		return nil
	}

	const text = "the last run of the backup %s has failed; remove the cause that journalctl -u %[2]s shows, " +
		"and run systemctl start %[2]s"
	return []drift.Reason{{Code: drift.BackupFailed, Text: fmt.Sprintf(text, job, tool.ShellQuote(job))}}
}

// missedDatabases returns a problem for each database without a backup whose loss is not accepted.
func (e *Engine) missedDatabases(declared []backups.Declared) (all []drift.Reason) {
	for _, db := range backups.Missed("", declared) {
		if drift.Accepted(e.declared.AcceptedDifferences()).AcceptsLoss(db.Dir) {
			continue
		}

		text := "no backup has a dump of the database in %s; add its dumps as docs/recover.md shows"
		if !db.InUse {
			text = "no backup has the stopped database in %s; delete it if it is obsolete, or else start and dump it"
		}
		text += `, or accept its loss with "data:%[1]s" in accepted_differences`
		all = append(all, drift.Reason{Code: drift.NotBackedUp, Text: fmt.Sprintf(text, db.Dir)})
	}
	return all
}
