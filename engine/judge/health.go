package judge

import (
	"context"
	"slices"
	"sync"
	"time"

	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/tool"
)

// ProbeUnits returns a finding for each unit that declares health and is not healthy, unless the catalog ignores it. With wait, each
// unit has its timeout to become healthy, as it needs after a restart or a reboot. It returns nothing for a tape.
// It runs no health command, and only reports one that has failed in an apply.
func (h Host) ProbeUnits(ctx context.Context, wait bool) []doctor.Finding {
	if h.IsTape {
		return nil
	}
	found, keeps := make([][]doctor.Finding, len(h.Resources)), h.Keeper()
	var all sync.WaitGroup
	for i := range h.Resources {
		res, end := &h.Resources[i], time.Now()
		probe, err := host.HealthOf(res) // probeUnit reports the error
		hasProbe := probe != nil || err != nil || declares.HealthCommand(res) != nil
		if !hasProbe || !keeps(*res) || livestate.IsProject(res) && res.Text("state") != "up" {
			continue
		}
		if wait && probe != nil {
			end = end.Add(probe.Timeout)
		}
		all.Go(func() { found[i] = h.probeUnit(ctx, res, end) })
	}
	all.Wait()
	return slices.Concat(found...)
}

func (h Host) probeUnit(ctx context.Context, res *drift.Resource, end time.Time) []doctor.Finding {
	why := h.Reader.Unhealthy(ctx, res)
	for why != "" && ctx.Err() == nil && time.Now().Before(end) {
		time.Sleep(250 * time.Millisecond)
		why = h.Reader.Unhealthy(ctx, res)
	}
	if why == "" {
		return nil
	}
	return []doctor.Finding{h.failsProbe(ctx, res, why)}
}

// failsProbe returns the finding about a unit or a project, with the lines that say why it fails.
func (h Host) failsProbe(ctx context.Context, res *drift.Resource, why ...string) doctor.Finding {
	name := probeSubject(res)
	if livestate.IsProject(res) {
		return doctor.Finding{Kind: verdict.Probe, Subject: name, What: name + doctor.FailsProbe, Details: why,
			Next: "docker compose --project-directory " + tool.ShellQuote(res.Text("path")) + " logs"}
	}
	log := unitlog.Latest(ctx, name, func(text string) string { return h.Reader.Hide(ctx, text) })
	return doctor.Finding{Kind: verdict.Probe, Subject: name, What: name + doctor.FailsProbe,
		Details: slices.Concat(why, log), Next: "journalctl -u " + tool.ShellQuote(name)}
}

// probeSubject returns the id of a project, or the name of a unit.
func probeSubject(res *drift.Resource) string {
	if livestate.IsProject(res) {
		return res.ID
	}
	_, name := res.Owned()
	return name
}
