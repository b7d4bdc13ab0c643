package verdict

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/format/systemctl"
)

// UnitStatus is what the rules for a system that has just rebooted know about a unit. The zero value is a unit that is not loaded.
type UnitStatus struct {
	Name, ActiveState, SubState string
	// Boot is the state of its file, such as enabled, and File is the path.
	Boot, File   string
	BusName      string
	TriggeredBy  []string
	InvocationID string
	// Restarted is set if systemd has restarted it, and Succeeded if its last run ended without a failure.
	Restarted, Succeeded bool
	// Skipped is set if systemd has tested its conditions, and one of them is not met.
	Skipped bool
}

// StatusProperties returns the properties that UnitStatuses needs.
func StatusProperties() []string {
	return strings.Fields("Id ActiveState SubState UnitFileState FragmentPath BusName TriggeredBy InvocationID NRestarts Result " +
		"ConditionResult ConditionTimestampMonotonic")
}

// UnitStatuses returns the units that systemctl show has described, by name.
func UnitStatuses(shown []systemctl.Properties) map[string]UnitStatus {
	units := map[string]UnitStatus{}
	for _, p := range shown {
		if p.Get("Id") == "" {
			continue
		}
		units[p.Get("Id")] = UnitStatus{
			Name:         p.Get("Id"),
			ActiveState:  p.Get("ActiveState"),
			SubState:     p.Get("SubState"),
			Boot:         p.Get("UnitFileState"),
			File:         p.Get("FragmentPath"),
			BusName:      p.Get("BusName"),
			TriggeredBy:  strings.Fields(p.Get("TriggeredBy")),
			InvocationID: p.Get("InvocationID"),
			Restarted:    p.Get("NRestarts") != "0",
			Succeeded:    p.Get("Result") == "success",
			Skipped:      p.Get("ConditionResult") == "no" && p.Get("ConditionTimestampMonotonic") != "0",
		}
	}
	return units
}

// Active reports whether the unit runs, or has done its work and stays active.
func (u UnitStatus) Active() bool { return u.ActiveState == "active" || u.ActiveState == "reloading" }

// Custom reports whether the unit's file is neither a package's nor generated.
func (u UnitStatus) Custom() bool {
	ofOthers := hasAnyPrefix(u.File, "/lib/", "/usr/lib/", "/run/") || strings.HasPrefix(u.Name, "gyrum-rehearsal-")
	return u.File != "" && !ofOthers
}

// ActiveTriggers returns the timers, sockets and path units among all units that are waiting to start this one.
func (u UnitStatus) ActiveTriggers(all map[string]UnitStatus) []string {
	return slices.DeleteFunc(slices.Clone(u.TriggeredBy), func(trigger string) bool { return !all[trigger].Active() })
}

// isRestarting reports whether a service is between a failure and its next run.
func (u UnitStatus) isRestarting() bool {
	if strings.HasPrefix(u.SubState, "auto-restart") {
		return !u.Succeeded
	}
	inTransition := u.ActiveState == "activating" || u.ActiveState == "deactivating"
	return inTransition && u.Restarted
}

func hasAnyPrefix(text string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(text, prefix) })
}

// StartedInVain reports whether a service is one that its package starts by mistake, although it leaves it disabled.
func StartedInVain(unit, boot string) bool {
	return unit == "apache-htcacheclean.service" && boot == "disabled"
}

// LostAtReboot returns the units that were active before a reboot and are not now, whether or not the catalog declares them.
func LostAtReboot(before, after map[string]UnitStatus) []Finding {
	var found []Finding
	for _, name := range slices.Sorted(maps.Keys(before)) {
		was := before[name]
		is := after[name]
		if was.Active() && !is.Active() && !mayStayDown(was, is, after) {
			found = append(found, Finding{Kind: Down, Subject: name, Text: name + " ran before the reboot and not after it" + whyDown(was, is)})
		}
	}
	return found
}

// mayStayDown reports whether a unit that ran before a reboot is not expected to run after it.
func mayStayDown(was, is UnitStatus, after map[string]UnitStatus) bool {
	ofSession := hasAnyPrefix(was.Name, "gyrum-rehearsal-", "user@", "user-runtime-dir@")
	startedByBus := was.BusName != "" && was.Boot == "static"
	onDemand := is.ActiveState != "failed" && (startedByBus || len(is.ActiveTriggers(after)) > 0)
	firstBootOnly := was.SubState == "exited" && is.Skipped
	return ofSession || onDemand || firstBootOnly || StartedInVain(was.Name, was.Boot)
}

// whyDown returns a clause that explains why a unit did not start, or "".
func whyDown(was, is UnitStatus) string {
	switch {
	case is.Skipped:
		return "; one of its conditions is not met"
	case was.Boot == "disabled":
		return "; it is not enabled"
	case was.Boot == "static" && is.ActiveState != "failed":
		return "; it has no [Install] section, and no other unit starts it"
	}
	return ""
}

// bootPoll is the time between two looks at the services after a reboot.
const bootPoll = time.Second

// WatchAfterReboot waits until each custom service is stable or has ended, and returns those that keep failing.
func WatchAfterReboot(read func() (map[string]UnitStatus, error), sleep func(time.Duration)) ([]Finding, error) {
	firstSeen := map[string]time.Duration{} // by invocation
	for now := time.Duration(0); ; now += bootPoll {
		units, err := read()
		if err != nil {
			return nil, err
		}
		names := outlooksAfterBoot(units, firstSeen, now)
		if len(names[MustWait]) == 0 {
			return crashLoopsAfterBoot(names[Loops]), nil
		}
		sleep(bootPoll)
	}
}

// outlooksAfterBoot returns the names of the custom services that run or restart, by outlook. It adds new invocations to firstSeen.
func outlooksAfterBoot(units map[string]UnitStatus, firstSeen map[string]time.Duration, now time.Duration) map[Outlook][]string {
	names := map[Outlook][]string{}
	for _, name := range slices.Sorted(maps.Keys(units)) {
		u := units[name]
		alive := u.SubState == "running" || u.isRestarting()
		if !strings.HasSuffix(name, ".service") || !u.Custom() || !alive {
			continue
		}
		if _, seen := firstSeen[u.InvocationID]; !seen {
			firstSeen[u.InvocationID] = now
		}
		observed := Service{Phase: Running, Age: now - firstSeen[u.InvocationID], Watched: now}
		if u.isRestarting() {
			observed.Phase = Pausing
		}
		if u.Restarted {
			observed.Restarts = 1 // the status has no count, and one is enough
		}
		outlook := Stays(observed, AfterBoot).Outlook
		names[outlook] = append(names[outlook], name)
	}
	return names
}

func crashLoopsAfterBoot(names []string) []Finding {
	var found []Finding
	for _, name := range names {
		text := fmt.Sprintf("%s does not stay up for %.0f s after the reboot: it exits, and systemd restarts it", name, AfterBoot.Proof().Seconds())
		found = append(found, Finding{Kind: CrashLoop, Subject: name, Text: text})
	}
	return found
}
