package doctor

import (
	"context"
	"fmt"
	"maps"
	"math"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host/systemd"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/initroot"
	"gyrum.ai/internal/system/ports"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool"
	"gyrum.ai/internal/util/words"
)

// maxUnits limits the units whose last messages are read.
const maxUnits = 10

func survey(ctx context.Context, named []string) ([]sdbus.Surveyed, error) {
	ctx, cancel := context.WithTimeout(ctx, toolTime)
	defer cancel()
	bus := &sdbus.Client{}
	defer bus.Close()
	all, err := bus.Survey(ctx, named)
	slices.SortFunc(all, func(a, b sdbus.Surveyed) int { return strings.Compare(a.ID, b.ID) })
	return all, err
}

// unitSurvey is what a verdict needs to know about the units besides the findings.
type unitSurvey struct {
	states  map[string]verdict.Unit
	history map[string]verdict.History
	active  []string
	at      time.Time
}

// units finds units that failed, or that systemd starts again and again. It first waits for restarts that are pending.
func units(ctx context.Context, m Machine) ([]Finding, unitSurvey) {
	if initroot.Check() != nil {
		return nil, unitSurvey{}
	}
	named := append(slices.Sorted(maps.Keys(m.Started)), m.Stopped...)
	all, err := survey(ctx, named)
	if err == nil && awaitRestarts(ctx, all) {
		all, err = survey(ctx, named)
	}
	if err != nil {
		return unanswered("systemd", "units have failed", err, "systemctl --failed"), unitSurvey{}
	}
	// The undo's unit starts again and again while an apply outlasts its time for a confirmation.
	all = slices.DeleteFunc(all, func(u sdbus.Surveyed) bool {
		isWaitingUndo := u.ID == files.UndoUnit+".service" && u.ActiveState != "failed"
		return isWaitingUndo || strings.HasPrefix(u.ID, "docker-") && containerScope().MatchString(u.ID)
	})

	s := unitSurvey{states: unitStates(m, all), at: time.Now()}
	var found []Finding
	err = s.addDetails(ctx, all)
	if err != nil {
		found = unanswered("journal", "services have crashed lately", err, "journalctl --verify")
	}

	for _, u := range all {
		if u.ActiveState == "active" && !isOfGyrumOrLogin(u.ID) {
			s.active = append(s.active, u.ID)
		}
		f := Finding{Subject: u.ID, Next: "journalctl -u " + tool.ShellQuote(u.ID)}
		switch {
		case u.ActiveState == "failed":
			f.Kind = verdict.Failed
			f.What = fmt.Sprintf("%s has failed (%s)", u.ID, u.Result)
		case systemd.LacksWorkers(ctx, u.Properties):
			f.Kind = verdict.Down
			f.What = u.ID + " serves nothing, because its worker processes have exited"
		case !s.loops(u):
			continue
		case u.Restarts == 0:
			f.Kind = verdict.CrashLoop
			f.What = u.ID + " has exited, and systemd has not restarted it yet"
		default:
			f.Kind = verdict.CrashLoop
			f.What = fmt.Sprintf("%s crashes repeatedly; systemd has restarted it %s", u.ID, words.Count(int(u.Restarts), "time"))
		}
		found = append(found, f)
	}
	return found, s
}

// unitStates returns the states of the units that the catalog names, of their parts, and of those that may be a finding.
func unitStates(m Machine, all []sdbus.Surveyed) map[string]verdict.Unit {
	states := map[string]verdict.Unit{}
	for name, id := range m.Started { // also those that are not loaded
		states[name] = verdict.Unit{Resource: id, Inactive: path.Ext(name) == ".service"}
	}
	for _, u := range all {
		if u.Whole == "" && !hasEventfulHistory(u) {
			continue
		}
		states[u.ID] = verdict.Unit{
			Resource: m.Started[u.Whole],
			Stopped:  slices.Contains(m.Stopped, u.Whole) || u.LoadState == "not-found",
			Running:  u.SubState == "running",
			Inactive: u.ActiveState == "inactive" && u.Job == "",
			Restarts: int(u.Restarts),
			Remains:  remainsOf(u),
		}
	}
	return states
}

// remainsOf returns what is left of a service that has exited and stays active.
func remainsOf(u sdbus.Surveyed) verdict.Leftover {
	// A static address ends the DHCP client that ifup has left there.
	isOfIfup := u.ID == "networking.service" || strings.HasPrefix(u.ID, "ifup@")
	switch {
	case u.SubState != "exited" || isOfIfup:
		return verdict.NotExited
	case u.KeepsProcesses:
		return verdict.Daemon
	case u.Type == "oneshot":
		return verdict.FinishedJob
	}
	return verdict.NoProcess
}

func waitsToRestart(u sdbus.Surveyed) bool { return strings.HasPrefix(u.SubState, "auto-restart") }

// AddLogs adds the last messages of their units to the first findings about broken units.
func AddLogs(ctx context.Context, m Machine, found []*verdict.Finding) {
	var wait sync.WaitGroup
	left := maxUnits
	for _, f := range found {
		isBroken := slices.Contains([]verdict.Kind{verdict.Failed, verdict.CrashLoop, verdict.Down, verdict.Restarted}, f.Kind)
		if isBroken && !verdict.IsContainer(f.Subject) && left > 0 {
			left--
			wait.Go(func() { f.Log = unitlog.Last(ctx, f.Subject, m.Hide) })
		}
	}
	wait.Wait()
}

// activeFor returns how long ago a restarted unit last became active.
func activeFor(u sdbus.Surveyed) time.Duration {
	var now unix.Timespec
	if unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) != nil {
		return math.MaxInt64
	}
	return time.Duration(now.Nano()) - time.Duration(u.ActiveSince)*time.Microsecond
}

// isEphemeral reports whether the kernel may have picked a port, such as "tcp 53505". A restart then changes it.
func isEphemeral(port string) bool {
	number, first, last := 0, 32768, 60999
	if raw, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range"); err == nil {
		_, _ = fmt.Sscan(string(raw), &first, &last) // otherwise the kernel's default applies
	}
	_, _ = fmt.Sscanf(port, "tcp %d", &number)
	return number >= max(first, 32768) && number <= last // a range that was widened also covers the ports of services
}

// RememberPorts records on which ports the managed units accept connections. An apply calls it when it has ended.
func RememberPorts(ctx context.Context, system fsys.FS, m Machine) error {
	open := ports.OfUnits(ctx, m.Units, false)
	if len(open) == 0 {
		return state.Ports.Remove(files.WritableOwn(system), m.StateDir)
	}
	return state.Ports.Write(files.WritableOwn(system), m.StateDir, open)
}

// RevisePorts is RememberPorts for a process that may not see the sockets of others, such as a
// check. A unit with hidden sockets keeps those of its recorded ports that are still open.
func RevisePorts(ctx context.Context, system fsys.FS, m Machine) error {
	open := map[string][]string{}
	if _, err := state.Ports.Read(files.Own(system), m.StateDir, &open); err != nil {
		return err
	}

	possible := ports.OfUnits(ctx, m.Units, true)
	for unit := range open {
		isGone := func(port string) bool { return !slices.Contains(possible[unit], port) }
		open[unit] = slices.DeleteFunc(open[unit], isGone)
	}
	maps.Copy(open, ports.OfUnits(ctx, m.Units, false))
	return state.Ports.Write(files.WritableOwn(system), m.StateDir, open)
}

// listening finds running units that accept no connections on a port where they did so after the last apply.
func listening(ctx context.Context, m Machine) []Finding {
	before := map[string][]string{}
	if known, err := state.Ports.Read(files.Own(fsys.System("/")), m.StateDir, &before); !known || err != nil {
		return nil
	}
	now := ports.OfUnits(ctx, m.Units, true)
	var found []Finding
	for _, unit := range slices.Sorted(maps.Keys(before)) {
		if !slices.Contains(m.Units, unit) || unit == docker.Service { // its ports come and go with its containers
			continue
		}
		for _, port := range before[unit] {
			if !slices.Contains(now[unit], port) && !isEphemeral(port) {
				found = append(found, Finding{Kind: verdict.Port, Subject: unit, Aspect: port,
					What: fmt.Sprintf("%s does not listen on %s any more; it did after the last apply", unit, port),
					Next: "systemctl status " + tool.ShellQuote(unit)})
			}
		}
	}
	return found
}
