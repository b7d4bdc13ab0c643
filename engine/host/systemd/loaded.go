package systemd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/system/services"
)

// ConfigurationLoaded returns when a unit last began to load its configuration, in nanoseconds since the epoch, or zero if it is not active.
// worker names the processes that the service replaces at each load, and may be empty for a known
// service. The process of a job does not count for hasProcess.
func (u *Units) ConfigurationLoaded(ctx context.Context, unit, worker string) (at int64, hasProcess bool, err error) {
	p, err := u.manager.Properties(ctx, unit)
	if err != nil || !p.Running() {
		return 0, false, err
	}
	at = max(p.InactiveExit, p.MainStart, u.lastLoad(ctx, p), renewalOfWorkers(p, worker))
	runs := p.MainPID != 0 || p.SubState == "running" // an init script may have no main process
	return at, runs && !isJob(p), nil
}

// lastLoad returns the latest time at which a running service is known to have loaded its files, or
// zero. The journal has the reloads by systemd. A known service also reveals the others, by a file
// that it writes.
func (u *Units) lastLoad(ctx context.Context, p sdbus.Properties) (at int64) {
	if u.hasJournal() {
		at = u.lastAcceptedReload(ctx, p)
	}

	for _, known := range services.OfUnit(services.Disk("/"), p.ID) {
		at = max(at, stampTime(known.Stamp, p.MainPID))
	}
	return at
}

// renewalOfWorkers returns since when a service has only new workers, or zero. That suggests a
// reload, but they may also have crashed. worker is as for ConfigurationLoaded.
func renewalOfWorkers(p sdbus.Properties, worker string) int64 {
	for _, known := range services.OfUnit(services.Disk("/"), p.ID) {
		worker = cmp.Or(worker, known.Worker)
	}
	if worker == "" {
		return 0
	}
	return oldestWorker(strings.TrimSuffix(p.ID, ".service"), worker, p.MainPID)
}

// plannedRenewal is renewalOfWorkers, except that an apply keeps the answer that its plan had. So a
// crash of the workers cancels none of its reloads.
func (u *Units) plannedRenewal(ctx context.Context, p sdbus.Properties) int64 {
	if host.IsExecuting(ctx) {
		u.mu.Lock()
		defer u.mu.Unlock()
		return u.renewals[p.ID]
	}

	at := renewalOfWorkers(p, "")
	u.mu.Lock()
	defer u.mu.Unlock()
	u.renewals[p.ID] = at
	return at
}

// stampTime returns when a service has written its stamp, or zero if it has none. A PID file counts
// only if it names the main process, because a second sshd that somebody tries out writes it too.
func stampTime(stamp string, mainPID uint32) int64 {
	info, err := os.Stat(stamp)
	if err != nil {
		return 0
	}

	if filepath.Ext(stamp) == ".pid" {
		pid, _ := os.ReadFile(stamp) // an unreadable file names no process
		if strings.TrimSpace(string(pid)) != fmt.Sprint(mainPID) {
			return 0
		}
	}
	return info.ModTime().UnixNano()
}

// isJob reports whether a service ends by itself, so that its next run reads its files again.
func isJob(p sdbus.Properties) bool {
	hasTimer := slices.ContainsFunc(p.TriggeredBy, func(unit string) bool { return strings.HasSuffix(unit, ".timer") })
	return p.Type == "oneshot" || hasTimer && !p.MayRestart
}

// StartedAt returns when a unit last started, in nanoseconds since the epoch, or zero if it is not active. For a unit that only stands for
// its parts, as postfix.service does on Debian 12, it returns the start of the oldest one.
func (u *Units) StartedAt(ctx context.Context, unit string) (int64, error) {
	p, err := u.manager.Properties(ctx, unit)
	if err != nil || !p.Running() {
		return 0, err
	}
	started := max(p.InactiveExit, p.MainStart)
	if p.MainPID != 0 {
		return started, nil
	}
	var starts []int64
	for _, name := range p.Parts {
		part, err := u.manager.Properties(ctx, name)
		if err != nil {
			return 0, err
		}
		if part.Running() {
			starts = append(starts, max(part.InactiveExit, part.MainStart))
		}
	}
	if len(starts) == 0 {
		return started, nil
	}
	return slices.Min(starts), nil
}

// oldestWorker returns when the oldest process with a name began in the units of a service, or zero if there is none. The main process
// and workers that are shutting down do not count.
func oldestWorker(service, name string, mainPID uint32) (began int64) {
	booted, ok := sdbus.BootTime()
	if !ok {
		return 0
	}
	dirs, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range dirs {
		comm, _ := os.ReadFile(dir + "/comm") // the process may have ended
		if strings.TrimSpace(string(comm)) != name || dir == fmt.Sprint("/proc/", mainPID) || strings.Contains(processTitle(dir), "shutting down") {
			continue
		}
		cgroup, _ := os.ReadFile(dir + "/cgroup")
		inService := strings.Contains(string(cgroup), "/"+service+".service") || strings.Contains(string(cgroup), "/"+service+"@")
		_, started, ok := processOrigin(dir)
		if at := booted.Add(started).UnixNano(); ok && inService && (began == 0 || at < began) {
			began = at
		}
	}
	return began
}

// ProcessStart returns when the process with a directory in /proc began, by the present clock.
func ProcessStart(dir string) (began time.Time, ok bool) {
	booted, isKnown := sdbus.BootTime()
	_, started, isRunning := processOrigin(dir)
	return booted.Add(started), isKnown && isRunning
}

// tick is USER_HZ, in which the start times of processes are counted.
const tick = 10 * time.Millisecond

// processOrigin returns the parent of the process with a directory in /proc, and how long after the boot the process began.
func processOrigin(dir string) (parent string, started time.Duration, ok bool) {
	stat, _ := os.ReadFile(dir + "/stat")
	fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
	if len(fields) < 20 {
		return "", 0, false
	}
	ticks, err := strconv.ParseInt(fields[19], 10, 64)
	return fields[1], time.Duration(ticks) * tick, err == nil
}
