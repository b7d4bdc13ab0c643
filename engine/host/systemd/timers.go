package systemd

import (
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool"
)

// systemd computes a timer's next run from its last run, or else from its previous start. So the
// daemon-reload that brings a new schedule finds a missed run, and starts the job at once. Version
// 252 also forgets the last run at each start of the timer, with the same result.
//
// Only a persistent timer can be told another time: it takes that of its stamp when it starts. So
// gyrum restarts a timer while a drop-in makes it persistent.
const (
	stampPrefix = "/var/lib/systemd/timers/stamp-"
	// persistentDropIn is in placeholderDir, and sorts after the usual names.
	persistentDropIn = "zzzz-gyrum-restart.conf"
)

// changedTimers returns the active timers whose files the manager has yet to read.
func (b *Bus) changedTimers(ctx context.Context) (changed []sdbus.Properties, err error) {
	names, err := b.InState(ctx, "active", "*.timer")
	if err != nil {
		return nil, err
	}
	loads, err := b.Loads(ctx)
	if err != nil {
		return nil, err
	}

	disk := unitfile.NewFinder(unitfile.Disk())
	for _, name := range names {
		timer, err := b.Properties(ctx, name)
		if err != nil {
			return nil, err
		}

		// NeedDaemonReload overlooks a first drop-in, and is set for all units after a
		// change of links.
		found := disk.Find(name)
		files := slices.Concat([]string{timer.Fragment, found.File}, timer.DropIns, found.DropIns)
		read := max(loads.Last, timer.InactiveExit)
		isNew := func(file string) bool { return hasChangedSince(file, read) }
		if slices.ContainsFunc(files, isNew) && b.canRestartQuietly(ctx, timer, found) {
			changed = append(changed, timer)
		}
	}
	return changed, nil
}

// hasChangedSince reports whether a unit file was written or removed after a time. One from the
// future, or one that each load writes again, does not count.
func hasChangedSince(file string, since int64) bool {
	if file == "" || unitfile.Generated(file) {
		return false
	}

	var link, content unix.Stat_t
	if unix.Lstat(file, &link) != nil || unix.Stat(file, &content) != nil {
		return true
	}
	changed := max(link.Ctim.Nano(), content.Ctim.Nano())
	return since < changed && changed <= time.Now().UnixNano()
}

// canRestartQuietly reports whether a timer will work after restartTimers. found has its files.
func (b *Bus) canRestartQuietly(ctx context.Context, timer sdbus.Properties, found unitfile.Unit) bool {
	settings, err := found.Settings()
	isTransient := path.Dir(timer.Fragment) == "/run/systemd/transient" // its stop would delete it
	if err != nil || found.File == "" || found.Masked || isTransient || !timer.CanStop || !timer.CanStart {
		return false
	}

	job, err := b.Properties(ctx, settings.Triggers(timer.ID))
	if err != nil || job.LoadState != "loaded" {
		return false
	}

	// An interval counts from the last run, so it would never begin without a first one.
	hasInterval := settings.Last("Timer", "OnUnitActiveSec")+settings.Last("Timer", "OnUnitInactiveSec") != ""
	return !hasInterval || job.InactiveExit != 0
}

// restartTimers restarts timers around a daemon-reload, so that they run no job for a time that has
// passed. A transient service performs the steps, so they are completed even if gyrum is killed.
func (b *Bus) restartTimers(ctx context.Context, timers []sdbus.Properties) error {
	b.restarting.Lock()
	defer b.restarting.Unlock()

	// The ordering keeps systemd from unloading the stopped timers, and with them what it knows
	// of their jobs.
	argv := []string{"systemd-run", "--quiet", "--collect", "--service-type=oneshot",
		"--property=DefaultDependencies=no",
		fmt.Sprint("--unit=gyrum-timers-", time.Now().UnixNano()), "--description=gyrum restarts timers"}
	for _, timer := range timers {
		argv = append(argv, "--property=After="+timer.ID)
	}
	_, err := tool.Output(ctx, longestJob, append(argv, "/bin/sh", "-c", restartScript(timers, time.Now()))...)
	if err != nil {
		return fault.Of(err)
	}

	for _, was := range timers {
		now, err := b.Properties(ctx, was.ID)
		if err != nil {
			return err
		}
		if now.Running() {
			b.beforeTimers.Store(now.InactiveExit - 1)
		}

		wasRefused := !now.Running() && now.Invocation == was.Invocation && len(now.Unmet) == 0
		if wasRefused || now.ActiveState == "failed" {
			return fault.New(fault.Failed, "%s did not start again after its change: %s%s", was.ID,
				resultText(now, ""), logHint(was.ID, now))
		}
	}
	return nil
}

// restartScript returns the steps of restartTimers. Each of them runs even if an earlier one fails.
func restartScript(timers []sdbus.Properties, now time.Time) string {
	var names, before, after []string
	for _, timer := range timers {
		names = append(names, timer.ID)
		dir := tool.ShellQuote(path.Join(placeholderDir, timer.ID+".d"))
		dropIn := dir + "/" + persistentDropIn
		before = append(before,
			"mkdir -p "+dir+" "+path.Dir(stampPrefix),
			"{ echo '[Timer]'; echo Persistent=true; } >"+dropIn,
			fmt.Sprintf("touch -d %s %s", tool.JournalTime(timer.ServedUntil(now)),
				tool.ShellQuote(stampPrefix+timer.ID)))
		after = append(after, "rm -f "+dropIn, "rmdir --ignore-fail-on-non-empty "+dir)
	}

	// A timer may require its own job, and other units may stop with it.
	const alone = " --job-mode=ignore-dependencies"
	all := " -- " + tool.ShellWords(names)
	return strings.Join(slices.Concat(
		[]string{"systemctl stop" + alone + all},
		before,
		[]string{"systemctl daemon-reload", "systemctl reset-failed" + all, "systemctl start" + alone + all},
		after,
		[]string{"systemctl daemon-reload"},
	), "; ")
}

// startTimer performs the restart of a timer, or the start of one that has been stopped and is not
// meant to catch up. If that fails, the ordinary job follows and says why.
func (w *Writer) startTimer(ctx context.Context, j *job) {
	bus, isReal := w.control.(*Bus)
	if !isReal || j.ended || path.Ext(j.Name) != ".timer" {
		return
	}

	found := unitfile.NewFinder(unitfile.Disk()).Find(j.Name)
	timer := j.before
	resumes := j.Kind == host.StartUnit && sdbus.IsDown(timer) && timer.InactiveExit != 0 && !timer.IsPersistent
	isDue := j.Kind == host.RestartUnit || resumes
	if isDue && bus.canRestartQuietly(ctx, timer, found) && bus.restartTimers(ctx, []sdbus.Properties{timer}) == nil {
		j.Kind = host.StartUnit
	}
}
