package dryrun

import (
	"context"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
)

// Restart is a service that was active before and after a phase, and has read its configuration again.
type Restart struct {
	Unit string
	// How is restarted or reloaded.
	How string
}

// serviceRun has the properties of a service that change with a restart and with a reload.
type serviceRun struct{ invocation, reloads string }

var reloadPID = lazy.Regexp(`; pid=[1-9]\d*`)

// serviceRuns describes the active services.
func (r *recorder) serviceRuns() map[string]serviceRun {
	shown, err := r.tracker.Reader.Show(context.Background(), []string{"Id", "ActiveState", "InvocationID", "ExecReload"}, "*.service")
	if err != nil {
		r.tracker.NoteUnknown(inventory.Unknown{Part: inventory.Units, Partial: true, Detail: err.Error()})
	}
	runs := map[string]serviceRun{}
	for _, p := range shown {
		if p.Get("ActiveState") == "active" && !inventory.OnDemand(p.Get("Id")) {
			pids := reloadPID().FindAllString(p.Get("ExecReload"), -1) // daemon-reload may forget the rest
			runs[p.Get("Id")] = serviceRun{invocation: p.Get("InvocationID"), reloads: strings.Join(pids, "")}
		}
	}
	return runs
}

func restarts(before, after map[string]serviceRun) []Restart {
	var all []Restart
	for _, unit := range hostscan.Keys(after) {
		old, ran := before[unit]
		now := after[unit]
		switch {
		case !ran:
		case old.invocation != now.invocation:
			all = append(all, Restart{Unit: unit, How: "restarted"})
		case now.reloads != "" && old.reloads != now.reloads:
			all = append(all, Restart{Unit: unit, How: "reloaded"})
		}
	}
	return all
}
