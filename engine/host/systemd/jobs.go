package systemd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool"
)

// longestJob is how long a job may take beyond its unit's own timeouts. systemd enforces those, but they do not count the wait for other
// units, and a service can extend them.
const longestJob = 30 * time.Minute

// job is a unit to start or stop, on its way to a result.
type job struct {
	host.UnitJob
	before sdbus.Properties // of the unit before its job
	// judgesOutage is set if an outage of the unit would be undone.
	judgesOutage bool
	// isSuccessor is set if the unit takes the place of one that was running.
	isSuccessor bool
	// keepsDaemon is set for a oneshot service with a process that runs on.
	keepsDaemon bool
	bound       time.Duration
	queued      time.Time
	// wait returns when the job has ended or bound is over; late is set then.
	wait func() (result string, late bool, err error)
	// first describes a started unit when its job has ended, and known the process that is watched, when all jobs have ended.
	first, known sdbus.Properties
	// was is what a unit that is started or reloaded had to read before its job.
	was   unitFreshness
	ended bool
	err   error
	// from is when the watch over the known process began, and renewed how often another process has taken its place.
	from    time.Duration
	renewed int
	// health is the probe to wait for, or nil.
	health *host.UnitHealth
	// nginx is the progress of a reload, if the service is nginx.
	nginx nginxReload
}

// end sets the result.
func (j *job) end(err error) { j.ended, j.err = true, err }

// Run queues all jobs and then waits for them, so that systemd orders them by the units' dependencies.
//
// After that, it checks that the started units keep running. Services of the types simple, exec, idle and forking must run
// for two seconds after the last job has ended. Any other unit must only be active. A unit that is inactive, failed or
// missing counts as stopped. After a start or restart, a health probe takes the place of the two seconds.
// After a reload of nginx, they end as soon as it has provably replaced its workers.
func (w *Writer) Run(ctx context.Context, wanted []host.UnitJob) []error {
	defer w.units.Forget()
	jobs := make([]*job, len(wanted))
	for i, u := range wanted {
		jobs[i] = &job{UnitJob: u}
		if u.Kind != host.StopUnit {
			defer w.control.Hold(ctx, u.Name)()
		}
		var err error
		jobs[i].judgesOutage = host.JudgesOutages(ctx)
		jobs[i].isSuccessor = verdict.IsSuccessor(ctx, u.Name)
		if jobs[i].before, err = w.units.manager.Properties(ctx, u.Name); err != nil {
			jobs[i].end(err)
		}
		if u.Kind != host.StopUnit && u.Query.Inspect != nil && err == nil {
			if _, _, jobs[i].was, err = w.units.inspect(ctx, u.Query); err != nil && u.Kind == host.ReloadUnit {
				jobs[i].end(err)
			}
		}
		if u.Kind != host.StopUnit && w.units.Probe != nil {
			jobs[i].health = u.Query.Health
			w.spareStarting(ctx, jobs[i])
		}
		if u.Kind == host.StartUnit || u.Kind == host.RestartUnit {
			w.forgetFailure(ctx, jobs[i])
		}
		if err := w.pullImages(ctx, jobs[i]); err != nil {
			jobs[i].end(err)
		}
		jobs[i].keepsDaemon = u.Kind != host.StopUnit && w.keepsDaemon(ctx, jobs[i].before)
		w.startTimer(ctx, jobs[i])
	}
	for _, j := range socketsFirst(jobs) {
		if !j.ended {
			w.queue(ctx, j, jobs)
		}
	}
	for _, j := range jobs {
		if !j.ended && j.Kind != host.StopUnit {
			w.awaitStart(ctx, j)
			w.awaitContainers(ctx, j)
		}
	}
	for _, j := range jobs {
		if !j.ended && j.Kind == host.StopUnit {
			w.awaitStop(ctx, j)
		}
	}
	w.verify(ctx, jobs)
	errs := make([]error, len(jobs))
	for i, j := range jobs {
		errs[i] = j.err
	}
	return errs
}

// socketsFirst returns the jobs in the order in which systemd gets them. It starts no socket while its service runs.
func socketsFirst(jobs []*job) []*job {
	return slices.SortedStableFunc(slices.Values(jobs), func(a, b *job) int {
		return cmp.Compare(strings.Count(b.Name, ".socket"), strings.Count(a.Name, ".socket"))
	})
}

// forgetFailure clears the failures of a unit and the count of its starts if one of its inputs has changed since, or if it has a probe. Otherwise systemd may
// refuse to start the repaired unit, because it was started too often before. A unit restarts only because an input has changed.
func (w *Writer) forgetFailure(ctx context.Context, j *job) {
	if j.Kind == host.RestartUnit {
		_ = w.ResetFailed(ctx, j.Name) // if that fails, the start says why
		return
	}
	p := j.before
	hasFailed := p.ActiveState == "failed" || isDueForRestart(p) || p.Restarts > 0
	if j.Query.Inspect == nil || !hasFailed {
		return // nobody knows what it runs from, or it has not failed
	}
	for _, name := range p.Triggers { // a socket fails if its service does too often, and would fail again at once
		if by, err := w.units.manager.Activity(ctx, name); err == nil && by.ActiveState == "failed" {
			_ = w.ResetFailed(ctx, name)
		}
	}
	inputs, _ := w.units.inputs(ctx, p, j.Query)
	tried := min(p.InactiveEnter, cmp.Or(p.MainStart, p.InactiveEnter)) // an input may have been repaired during the last attempt
	// A loop goes on between this apply's repair and its start.
	tried = min(tried, w.began.UnixNano())
	isNewer := func(in Input) bool { return in.CTime > tried }
	if j.Query.Health != nil || j.IsRepaired || slices.ContainsFunc(inputs, isNewer) {
		_ = w.ResetFailed(ctx, j.Name)
	}
}

// queue submits the job, if it is still necessary.
func (w *Writer) queue(ctx context.Context, j *job, jobs []*job) {
	p := j.before
	switch kind := j.Kind; {
	case kind == host.StopUnit:
		if sdbus.IsDown(p) && p.Job == "" {
			j.end(nil)
			return
		}
	case isDueForRestart(p):
		j.Kind = host.RestartUnit // a start job would wait until RestartSec= is over; a restart job begins at once
	}
	if (j.Kind == host.RestartUnit || j.Kind == host.ReloadUnit) && w.isIncluded(ctx, j) {
		j.Kind = host.StartUnit // it joins the earlier job, and a restart would be a second one
	}
	w.submit(ctx, j, jobs)
}

// submit passes the job on to systemd, and sets its wait.
func (w *Writer) submit(ctx context.Context, j *job, jobs []*job) {
	if j.Kind == host.ReloadUnit {
		j.nginx = beforeReload(j.before.MainPID)
	}

	j.queued = time.Now()
	j.bound = longestJob + j.before.StartTimeout + j.before.StopTimeout
	wait, err := w.begin(ctx, j, jobs)
	if err != nil {
		j.end(err)
	}
	j.wait = func() (string, bool, error) {
		bounded, cancel := context.WithDeadline(ctx, j.queued.Add(j.bound))
		defer cancel()
		result, err := wait(bounded)
		return result, err != nil && bounded.Err() != nil && ctx.Err() == nil, err
	}
}

// isIncluded reports whether an earlier job has restarted the unit since Run began, or is about to.
func (w *Writer) isIncluded(ctx context.Context, j *job) bool {
	now, err := w.units.manager.Properties(ctx, j.Name)
	if isDueForRestart(now) {
		return false // it has exited by itself
	}
	restarts := now.Job != "" && !strings.HasPrefix(now.Job, "reload") // another unit can also pass on its reload
	return err == nil && j.before.Running() && (now.Invocation != j.before.Invocation || j.before.Job == "" && (restarts || !now.Running()))
}

// awaitStart waits for the job of a unit that should start.
func (w *Writer) awaitStart(ctx context.Context, j *job) {
	result, late, err := j.wait()
	next := w.secondJob(ctx, j, result)
	if err == nil && next != "" {
		j.Kind = next
		if next == host.RestartUnit {
			w.forgetFailure(ctx, j)
		}
		if w.submit(ctx, j, nil); j.ended {
			return
		}
		result, late, err = j.wait()
	}
	p, perr := w.units.manager.Properties(ctx, j.Name)
	j.first = p
	switch {
	case late:
		j.end(fault.New(fault.Timeout, "%s has not come up within %v and is still %s (%s); systemd's job continues%s", j.Name,
			j.bound, p.ActiveState, p.SubState, logHint(j.Name, p)))
	case err != nil:
		j.end(err)
	case perr != nil:
		j.end(perr)
	case result != "done":
		j.end(fault.New(fault.Failed, "%s", w.failure(ctx, j, p, result)))
	}
}

// secondJob returns what a unit still needs if its start has only joined an earlier attempt, which
// may have read files that have changed since. It is empty if that attempt was good enough. The
// attempt is never interrupted, because it may be a migration or the recovery of a database.
func (w *Writer) secondJob(ctx context.Context, j *job, result string) host.UnitJobKind {
	wasRestarted := j.before.Restarts > 0
	isSuspect := wasRestarted || j.was.State == Stale || j.was.State == Outdated
	switch {
	case j.Kind != host.StartUnit:
		return ""
	case result == "failed" && j.before.InTransition():
		return host.RestartUnit
	case result != "done" || !isSuspect || j.Query.Inspect == nil:
		return ""
	}

	// Its main process may have begun only after the change.
	p, _, now, err := w.units.inspect(ctx, j.Query)
	mayReload := p.CanReload && !wasRestarted // a run of a loop may not live to reload
	hasExited := !p.Running() && p.MayRestart
	switch {
	case err != nil || p.Invocation != j.before.Invocation:
		return ""
	case now.State == Outdated && mayReload:
		return host.ReloadUnit
	case now.State == Stale, now.State == Outdated, hasExited:
		return host.RestartUnit
	}
	return ""
}

// failure explains why a unit did not start or reload. p describes the unit after its job.
func (w *Writer) failure(ctx context.Context, j *job, p sdbus.Properties, result string) string {
	services := w.runningServices(ctx, p)
	for _, name := range p.Triggers {
		if by, err := w.units.manager.Properties(ctx, name); err == nil && by.LoadState != "loaded" && result == "failed" {
			return fmt.Sprintf("%s did not start, because %s, which it starts, is %s", j.Name, name, by.LoadState)
		}
	}
	switch {
	case j.Kind == host.ReloadUnit && p.What != "":
		return fmt.Sprintf("%s could not be remounted with its new options, and keeps the old ones; if they cannot be changed while it is "+
			"mounted, run systemctl restart '%s'%s", j.Name, j.Name, logHint(j.Name, p))
	case j.Kind == host.ReloadUnit && j.before.Running() && (!p.Running() || p.Invocation != j.before.Invocation):
		return exitedAtReload(j.Name, p)
	case j.Kind == host.ReloadUnit:
		return fmt.Sprintf("%s did not reload its configuration and runs with the old one: the job's result is %s%s", j.Name, result, logHint(j.Name, p))
	case len(services) > 0:
		// Stopping the service alone could end the only way to the host.
		script := "systemctl stop " + tool.ShellWords(services) + " && systemctl start " + tool.ShellQuote(j.Name)
		return fmt.Sprintf("%s did not start, because systemd starts no socket while its service runs: "+
			"run sh -c %s as root, and apply again", j.Name, tool.ShellQuote(script))
	case result == "failed" && strings.HasSuffix(p.ID, ".service") && p.ActiveState == "failed" && p.Invocation != "" && p.Invocation == j.before.Invocation:
		p.Result = "start-limit-hit" // systemd has not tried to start it, and its own word is about an earlier failure
	}
	return fmt.Sprintf("%s did not start: %s%s", j.Name, resultText(p, result), logHint(j.Name, p))
}

func exitedAtReload(name string, p sdbus.Properties) string {
	return fmt.Sprintf("%s exited%s when it was reloaded%s", name, exitText(p), logHint(name, p))
}

// awaitStop waits for the job of a unit that should stop.
func (w *Writer) awaitStop(ctx context.Context, j *job) {
	result, late, err := j.wait()
	if err != nil && !late {
		j.end(err)
		return
	}
	after, perr := w.units.manager.Properties(ctx, j.Name)
	switch {
	case perr != nil:
		j.end(perr)
	case sdbus.IsDown(after):
		j.end(nil)
	case late:
		j.end(fault.New(fault.Timeout, "%s has not stopped within %v and is still %s (%s)", j.Name, j.bound, after.ActiveState,
			after.SubState))
	case after.Invocation != j.before.Invocation:
		j.end(fault.New(fault.Failed, "%s was stopped and something restarted it immediately; %s", j.Name, restartHint(j.before)))
	default:
		j.end(fault.New(fault.Failed, "%s did not stop: the job's result is %s, the unit is %s (%s)", j.Name, result,
			after.ActiveState, after.SubState))
	}
}

func restartHint(p sdbus.Properties) string {
	if len(p.TriggeredBy) == 0 {
		return "find out which unit pulls it in and stop that"
	}
	return "stop also " + strings.Join(p.TriggeredBy, ", ")
}

// watch checks that the started units keep running, all at the same time. It begins when all jobs have ended, because the job
// of one unit can restart another one. After the first look, it lets the next groups begin.
func (w *Writer) watch(ctx context.Context, jobs []*job) {
	w.units.Forget() // a start can be the reason why the manager has read the unit files again
	step, until := 50*time.Millisecond, verdict.AfterStart.Proof()
	for spent := time.Duration(0); ; spent += step {
		began, open := time.Now(), false
		for _, j := range jobs {
			if j.ended {
				continue
			}
			w.watchOne(ctx, j, spent)
			if !j.ended && ctx.Err() != nil {
				j.end(fault.New(fault.CodeOf(ctx.Err()), "%s: interrupted while checking that it keeps running: %w", j.Name, ctx.Err()))
			}
			open, until = open || !j.ended, max(until, j.from+max(j.occasion().Proof(), verdict.AfterStart.Proof()))
		}
		if !open {
			return
		}
		if spent == 0 {
			verdict.AnnounceUnits(ctx, watchedLong(jobs))
			host.Started(ctx)
		}

		step = min(2*step, time.Second)
		if spent < verdict.AfterStart.Proof() {
			if slices.ContainsFunc(jobs, (*job).awaitsWorkers) {
				step = nginxStep
			}
			step = min(step, verdict.AfterStart.Proof()-spent)
		} else if awaitsOnlySuccessors(jobs) {
			verdict.Prolonged(ctx)
		}
		if spent < until {
			step = min(step, until-spent)
		}
		w.sleep(ctx, step-time.Since(began))
	}
}

// watchedLong returns the units that get the long watch.
func watchedLong(jobs []*job) (names []string) {
	for _, j := range jobs {
		if !j.ended && j.occasion() == verdict.AfterRestart {
			names = append(names, j.Name)
		}
	}
	return names
}

// awaitsWorkers reports whether nginx may yet prove the job's reload.
func (j *job) awaitsWorkers() bool { return !j.ended && len(j.nginx.old) > 0 }

// awaitsOnlySuccessors reports whether all jobs have succeeded, apart from the watch over successors.
func awaitsOnlySuccessors(jobs []*job) bool {
	for _, j := range jobs {
		isDecided := j.ended || j.isSuccessor
		if j.err != nil || j.health != nil || !isDecided {
			return false
		}
	}
	return true
}

// watchOne looks at one of the units.
func (w *Writer) watchOne(ctx context.Context, j *job, spent time.Duration) {
	j.nginx.look()
	p, err := w.units.manager.Activity(ctx, j.Name)
	isActive := p.ActiveState == "active" && !p.WaitsToRestart() // it can exit between the two answers
	isSameRun := p.Invocation == j.known.Invocation && p.Restarts == j.known.Restarts
	isAsKnown := spent > 0 && isActive && isSameRun
	if err == nil && !isAsKnown {
		p, err = w.units.settledProperties(ctx, j.Name) // it is new, or something is wrong with it
	}
	if err != nil {
		j.end(err)
		return
	}
	// Other groups of the apply, and the packages that they install, can restart the unit meanwhile. If it crashed, systemd counts that.
	crashed := p.Restarts > j.first.Restarts || p.WaitsToRestart()
	switch {
	case spent > 0 && !crashed && (p.Job == "restart" || p.Job == "start"):
		j.from = spent // it is on its way
		return
	case spent == 0, !crashed && p.Running() && p.Invocation != j.known.Invocation && j.renewed < verdict.MostRenewals:
		if spent > 0 {
			j.renewed++
			j.first.Restarts = p.Restarts
		}
		j.known, j.first.Invocation, j.from = p, p.Invocation, spent
		if j.Kind != host.ReloadUnit {
			w.units.noteStart(ctx, j.Name, p)
			w.noteInputs(ctx, j, p)
		}
	}
	answer := verdict.Stays(verdict.Service{
		Phase:    phaseOf(p),
		Age:      spent - j.from,
		Overdue:  spent-j.from > j.bound,
		Replaced: p.Invocation != j.first.Invocation || p.Restarts > j.first.Restarts,
		Runs:     w.units.runsAfterExit(ctx, j.first, p),
		Changed:  w.began,

		IsSuccessor: j.isSuccessor,
	}, j.occasion())
	if answer.Outlook == verdict.MustWait {
		return
	}
	j.end(j.watchError(answer, p, spent-j.from))
	if j.err == nil && j.Kind != host.ReloadUnit && LacksWorkers(ctx, j.known) {
		j.err = lostWorkersError(j, j.known)
	}
	if j.err == nil && j.Kind == host.ReloadUnit && !answer.Recycled {
		if j.err = w.awaitReload(ctx, j, j.known); j.err != nil {
			return
		}
		// The inputs are those from before the reload: if one changed during it, the unit counts as outdated.
		w.units.noteRead(j.Name, p.Invocation, j.was.inputs, func(in Input) bool { return in.Reload })
	}
}

// noteInputs remembers what a service was started with if the times of its files may not show that: systemd does not say when it began to
// read them, or a clock that was ahead has dated them. Without that, each apply would restart it again.
//
// Somebody else may have changed a file during the start. So a changed file does not count as read, unless it was the reason for this
// restart of a service that may write it itself, such as its EnvironmentFile=: it has changed during two starts then.
func (w *Writer) noteInputs(ctx context.Context, j *job, p sdbus.Properties) {
	if j.Query.Inspect == nil || j.Kind != host.RestartUnit && !p.ReadsEarlier() {
		return
	}
	if p.Invocation == j.before.Invocation {
		return // the job joined a start that was under way, and that may have read older files
	}
	if _, _, now, err := w.units.inspect(ctx, j.Query); err == nil {
		w.units.noteRead(j.Name, p.Invocation, now.inputs, func(in Input) bool {
			same := slices.ContainsFunc(j.was.inputs, func(was Input) bool { return was.Name == in.Name && in.has(was.Digest) })
			again := p.ReadsEarlier() && j.was.State == Stale && slices.Contains(j.was.Inputs, in.Name)
			return same && (!in.UnitFile || !p.NeedReload) || again && !in.UnitFile
		})
	}
}

// occasion returns whether systemd's word that the job is done proves anything about the unit.
func (j *job) occasion() verdict.Occasion {
	if j.nginx.isProven {
		return verdict.AfterReadiness
	}

	startsAtOnce := slices.Contains([]string{"simple", "exec", "idle", "forking"}, j.first.Type) || j.keepsDaemon
	reportsStart := j.first.Type == "notify" || j.first.Type == "dbus"
	// A reload that only sends a signal ends before the service has acted on it, and meanwhile the old configuration passes the probe.
	isBlindReload := j.Kind == host.ReloadUnit && (startsAtOnce || reportsStart)
	isBlindStart := startsAtOnce && j.health == nil
	isRestart := j.Kind == host.RestartUnit && j.before.Running()
	replacesRunning := isRestart || j.isSuccessor && j.Kind != host.ReloadUnit
	if isBlindStart && replacesRunning && j.judgesOutage {
		return verdict.AfterRestart
	}
	if isBlindReload || isBlindStart {
		return verdict.AfterStart
	}
	return verdict.AfterReadiness
}

// watchError explains the answer with which the watch over a unit has ended. It is nil if the unit stays up.
func (j *job) watchError(answer verdict.Answer, p sdbus.Properties, spent time.Duration) error {
	switch {
	case !answer.Fails():
		return nil
	case answer.Outlook == verdict.Loops:
		return fault.New(fault.Failed, "%s was started, exited within %v and was restarted: %s%s", j.Name, j.occasion().Proof(),
			resultText(p, "restart"), logHint(j.Name, p))
	case phaseOf(p) == verdict.Starting:
		return fault.New(fault.Timeout, "%s is still activating (%s) after %v", j.Name, p.SubState, spent)
	case j.Kind == host.ReloadUnit:
		return fault.New(fault.Failed, "%s", exitedAtReload(j.Name, p))
	}
	return fault.New(fault.Failed, "%s", notUpText(j.Name, p))
}
