package fresh

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/verdict"
)

// A custom service must stay up for stableTime, at the latest watchTime after the reboot. systemd takes most of them for started before
// they have read their configuration.
const (
	stableTime = 10 * time.Second
	watchTime  = 30 * time.Second
	watchStep  = time.Second
)

// custom reports whether a unit's file is neither a package's nor generated.
func (u unit) custom() bool {
	return u["FragmentPath"] != "" && !strings.HasPrefix(u["Id"], "gyrum-rehearsal-") &&
		!slices.ContainsFunc([]string{"/lib/", "/usr/lib/", "/run/"}, func(dir string) bool { return strings.HasPrefix(u["FragmentPath"], dir) })
}

// restarting reports whether a service is between a failure and its next run.
func (u unit) restarting() bool {
	if strings.HasPrefix(u["SubState"], "auto-restart") {
		return u["Result"] != "success"
	}
	return (u["ActiveState"] == "activating" || u["ActiveState"] == "deactivating") && u["NRestarts"] != "0"
}

// watchServices waits until each custom service is stable or has ended, and returns those that keep failing.
func watchServices(read func() (map[string]unit, error), sleep func(time.Duration)) ([]finding, error) {
	firstSeen := map[string]time.Duration{} // by invocation
	for now := time.Duration(0); ; now += watchStep {
		units, err := read()
		if err != nil {
			return nil, err
		}
		var unstable []finding
		waiting := false
		for _, name := range slices.Sorted(maps.Keys(units)) {
			u := units[name]
			restarting := u.restarting()
			if !strings.HasSuffix(name, ".service") || !u.custom() || u["SubState"] != "running" && !restarting {
				continue
			}
			if _, seen := firstSeen[u["InvocationID"]]; !seen {
				firstSeen[u["InvocationID"]] = now
			}
			if restarting || now-firstSeen[u["InvocationID"]] < stableTime {
				if waiting = true; restarting || u["NRestarts"] != "0" { // otherwise, a timer or a client has just started it
					unstable = append(unstable, finding{Kind: verdict.CrashLoop, Subject: name,
						Text: fmt.Sprintf("%s does not stay up for %.0f s after the reboot: it exits, and systemd restarts it", name, stableTime.Seconds())})
				}
			}
		}
		if !waiting || now >= watchTime {
			return unstable, nil
		}
		sleep(watchStep)
	}
}
