package doctor

import (
	"context"
	"maps"
	"path"
	"slices"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/tool"
)

// down finds the services and timers that must run and are inactive. One that is not installed yet is only drift.
func down(ctx context.Context, m Machine, states map[string]verdict.Unit) (found []Finding) {
	ctx, cancel := context.WithTimeout(ctx, toolTime)
	defer cancel()
	bus := &sdbus.Client{}
	defer bus.Close()
	for _, name := range slices.Sorted(maps.Keys(m.Started)) {
		isTimer := path.Ext(name) == ".timer" // its job does not run without it
		if !states[name].Inactive && !isTimer {
			continue
		}
		p, err := bus.Properties(ctx, name) // the survey lacks aliases, and stopped units that systemd has unloaded
		if err != nil {
			next := "systemctl status " + tool.ShellQuote(name)
			return append(found, unanswered(name, name+" is running", err, next)...)
		}
		if p.LoadState == "loaded" && p.ActiveState == "inactive" && p.Job == "" {
			found = append(found, Finding{Kind: verdict.Down, Subject: name,
				What: name + " is declared as started, but is not running",
				Next: "systemctl status " + tool.ShellQuote(name)})
		}
	}
	return found
}
