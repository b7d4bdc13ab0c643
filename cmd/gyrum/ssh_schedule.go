package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/engine/host/system"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/advice"
)

const (
	// scheduledCheckChild is the first argument of the confined process that makes a scheduled check.
	scheduledCheckChild = "serve-scheduled-check-child"
	// scheduledDoctorChild is that of the process which runs doctor afterwards.
	scheduledDoctorChild = "serve-scheduled-doctor-child"
	// These limits end a process that hangs. Their sum is less than the time after which an hourly check is overdue.
	scheduledCheckLimit  = 20 * time.Minute
	scheduledDoctorLimit = 5 * time.Minute
	// dpkgWaitLimit is how long a check gives way to installations, one of which may hang.
	dpkgWaitLimit = 20 * time.Minute
)

// quietMoment is a time at which no apply runs. It is identified by the last change before it.
type quietMoment struct {
	stateDir, lastChange string
	// Until dpkgDeadline, no package may change either. packages identifies their state.
	dpkgDeadline time.Time
	packages     string
}

// lastChange identifies the last apply, and whether it awaits its confirmation. A confirmation disables a timer, and until its
// daemon-reload, Debian 13's systemd reports every unit as outdated.
func lastChange(stateDir string) string {
	last, _ := journal.LastApply(local.FS(), stateDir) // the check reports a journal that cannot be read
	pending, _ := undo.ReadPending(stateDir)           // doctor reports that error
	if pending != nil {
		return last + " unconfirmed"
	}
	return last
}

func isChanging(stateDir string) bool {
	return schedule.Host{StateDir: stateDir}.IsChanging() || local.State(stateDir).Applying() != nil
}

// awaitQuiet returns when no apply runs, and before a deadline also no installation of packages.
func awaitQuiet(ctx context.Context, stateDir string, dpkgDeadline time.Time) (quietMoment, error) {
	for {
		m := quietMoment{stateDir: stateDir, lastChange: lastChange(stateDir), dpkgDeadline: dpkgDeadline,
			packages: system.Updates().UpdatesStamp()}
		if !m.isOver() {
			return m, nil
		}
		if err := remote.Sleep(ctx, time.Second); err != nil {
			return quietMoment{}, err
		}
	}
}

// isOver reports whether a change has begun since. What a check has seen in the meantime may be a state between two actions.
func (m quietMoment) isOver() bool {
	waitsForDpkg := time.Now().Before(m.dpkgDeadline)
	if waitsForDpkg && (system.IsInstalling() || system.Updates().UpdatesStamp() != m.packages) {
		return true
	}
	return isChanging(m.stateDir) || lastChange(m.stateDir) != m.lastChange
}

// serveSchedule is gyrum-schedule.service. It never delays an apply: it waits for one, and begins again if one overtakes it. Whatever
// happens to the check is recorded here, so the unit fails only if nothing can be recorded.
func serveSchedule(ctx context.Context, p *program, args []string) error {
	host := schedule.Host{StateDir: args[0]}
	p.flags = commonFlags{stateDir: host.StateDir, format: choice{value: formatText}}
	dpkgDeadline := time.Now().Add(dpkgWaitLimit)
	for {
		moment, err := awaitQuiet(ctx, host.StateDir, dpkgDeadline)
		if err != nil || !host.HasUnits() || p.state().JoinedAs() != "" {
			return nil // the service was stopped, or is no longer wanted
		}
		_, failure := runScheduled(ctx, scheduledCheckLimit, scheduledCheckChild, host.StateDir, moment.lastChange)
		if failure == overtaken || moment.isOver() {
			continue
		}
		found := runScheduledDoctor(ctx, host.StateDir)
		if ctx.Err() != nil {
			return nil
		}
		if moment.isOver() {
			continue
		}
		err = p.finishScheduledCheck(ctx, host, failure, found)
		if err != nil || !moment.isOver() {
			return err
		}
	}
}

// overtaken is the failure of a check that has met a change. A short one, such as a confirmation, may be over when its parent looks.
const overtaken = "an apply began during the check"

// runScheduled runs a part of the check in a process of its own. It returns the output, or why there is no result.
func runScheduled(ctx context.Context, limit time.Duration, args ...string) (output []byte, failure string) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	var said process.Output
	cmd := exec.CommandContext(ctx, "/proc/self/exe", args...)
	cmd.Stderr = &said
	cmd.WaitDelay = 10 * time.Second
	output, err := cmd.Output()
	switch message := strings.TrimSpace(said.End(2000)); {
	case err == nil:
		return output, ""
	case ctx.Err() != nil:
		return nil, fmt.Sprintf("it had no result after %d minutes", int(limit.Minutes()))
	case cmd.ProcessState.ExitCode() == drift.ExitLocked:
		return nil, overtaken
	case message != "":
		return nil, message
	}
	return nil, err.Error()
}

// runScheduledDoctor returns the findings of doctor. Its own failure is one of them.
func runScheduledDoctor(ctx context.Context, stateDir string) []doctor.Finding {
	output, failure := runScheduled(ctx, scheduledDoctorLimit, scheduledDoctorChild, stateDir)
	if failure == "" {
		var found []doctor.Finding
		err := json.Unmarshal(output, &found)
		if err == nil {
			return found
		}
		failure = err.Error()
	}
	return []doctor.Finding{schedule.Unexamined("doctor could not examine the host: " + failure)}
}

// finishScheduledCheck records the end of a check, and sends the alerts. It sends them even if nothing can be recorded, as on a full disk.
func (p *program) finishScheduledCheck(ctx context.Context, host schedule.Host, failure string, found []doctor.Finding) error {
	now := time.Now().UTC().Truncate(time.Second)
	name, _ := p.state().Name() // it serves only a host without a status
	errs := []error{host.RecordRun(now, failure)}
	if failure != "" {
		errs = append(errs, status.RecordFailure(fsys.System("/"), host.StateDir, status.Failure{Host: name, At: now, Error: failure}))
	}
	paused, err := status.ReadPause(local.FS(), host.StateDir, now)
	errs = append(errs, err)
	known, err := status.Read(local.FS(), host.StateDir)
	errs = append(errs, err)

	command := func(name string) string { return advice.Remote{Host: known.Host}.Command(name) }
	found = withProblems(found, asFindings(known.Problems(command)))
	problems, err := host.RecordProblems(ctx, found, now)
	errs = append(errs, err)

	outcome := schedule.Outcome{Host: name, At: now, Failed: failure != "" || known == nil, Problems: problems, Paused: paused != nil}
	if known != nil {
		outcome.Host = known.Host
	}
	if !outcome.Failed {
		outcome.Differences = known.Differences
	}
	errs = append(errs, host.Alert(ctx, outcome))
	if known != nil {
		errs = append(errs, p.reportScheduledCheck(ctx, host, known))
	}
	return errors.Join(errs...)
}

// reportScheduledCheck passes the status on to the metrics file and to the unit's log.
func (p *program) reportScheduledCheck(ctx context.Context, host schedule.Host, known *status.Status) error {
	now := time.Now()
	s, err := p.state().Status(known, host.StateDir, now)
	if err != nil {
		return err
	}
	s.Catalog = drift.Checkout{} // the host has no checkout
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	s.Updates = (&patch.UpdatesReader{CacheDir: p.cacheDir()}).Read(ctx)
	fmt.Fprint(p.out, p.style().Status(s, now))
	return host.WriteMetrics(text.Metrics(s))
}

// scheduledConfig returns the configuration for the last applied catalog.
func (p *program) scheduledConfig(host schedule.Host) (engine.Config, error) {
	applied, err := host.LastApplied()
	if err != nil {
		return engine.Config{}, err
	}
	if applied == nil {
		return engine.Config{}, errors.New("no applied catalog is stored, or all stored ones were undone; run gyrum ssh apply")
	}
	if err := host.Verify(applied); err != nil {
		return engine.Config{}, err
	}
	p.flags = commonFlags{catalog: host.Catalog(applied), host: applied.Host, stateDir: host.StateDir, format: choice{value: formatText}}
	c := p.config()
	c.Derived = true
	c.OwnRole, c.SecretDigests = applied.Role, applied.Secrets
	return c, nil
}

func (p *program) openScheduled(ctx context.Context, c engine.Config) (*engine.Engine, error) {
	return change.Open(ctx, func() (*engine.Engine, error) { return engine.Open(c) }, func(found []catalog.Finding) {
		if catalog.HasErrors(found) {
			p.showFindings(found)
		}
	})
}

// serveScheduledDoctor prints the findings of doctor as JSON. Like gyrum doctor, it is not confined, because it must see the sockets of
// other processes.
func serveScheduledDoctor(ctx context.Context, p *program, args []string) error {
	c, err := p.scheduledConfig(schedule.Host{StateDir: args[0]})
	c.KeepDropped = true
	var e *engine.Engine
	if err == nil {
		e, err = p.openScheduled(ctx, c)
	}
	if err != nil {
		found := examineUndeclared(ctx, args[0])
		unexamined := schedule.Unexamined("doctor could not examine the declared services and files: " + err.Error())
		return json.NewEncoder(p.out.f).Encode(append(found, unexamined))
	}
	defer e.Close()
	found := slices.DeleteFunc(e.Examine(ctx), func(f doctor.Finding) bool {
		file, isEncrypted := strings.CutPrefix(f.Subject, "age:")
		return f.Kind == "secret" && isEncrypted && c.SecretDigests != nil && c.SecretDigests.Withholds(path.Clean(file)) // only a controller can read it
	})
	return json.NewEncoder(p.out.f).Encode(found)
}

// serveScheduledCheck checks the last applied catalog. Like gyrum check --save, it can write only to the state directory and the cache.
func serveScheduledCheck(ctx context.Context, p *program, args []string) error {
	moment := quietMoment{stateDir: args[0], lastChange: args[1]}
	c, err := p.scheduledConfig(schedule.Host{StateDir: moment.stateDir})
	if err != nil {
		return err
	}
	confine, narrow := p.confine(mostPrivileges, moment.stateDir)
	c.BeforeReading = confine
	e, err := p.openScheduled(ctx, c)
	if err != nil {
		return err
	}
	defer e.Close()
	narrow(e.Privileges())
	report, err := e.Check(ctx, engine.CheckOptions{})
	if err != nil {
		return err
	}
	if moment.isOver() {
		return exit.With(drift.ExitLocked, errors.New(overtaken))
	}
	_, err = e.UpdateCheck(fsys.System("/"), report, plan.Selection{}, nil)
	return err
}
