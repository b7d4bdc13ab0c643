package controller

import (
	"testing"

	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/drift"
)

func TestARepeatedPatchSparesWorkingHosts(t *testing.T) {
	patched := func(version string, failing ...string) *host {
		plan := &drift.Report{Patch: &drift.Patch{Failing: failing}}
		if version != "" {
			plan.Patch.Versions = []string{"app=" + version}
			plan.Items = []drift.Item{{Role: drift.PatchRole, Resource: drift.ResourceRef{ID: "package:app"}, Changes: []drift.Change{{From: "1"}}}}
		}
		return &host{planned: &remote.Reply{Plan: plan}}
	}
	const unit = "systemd_unit:app.service"
	for name, c := range map[string]struct {
		hosts   []*host
		allowed int
		refused bool
	}{
		"failed canary":     {[]*host{patched("2"), patched("", unit)}, 0, true},
		"tolerated failure": {[]*host{patched("2"), patched("", unit)}, 1, false},
		"good canary":       {[]*host{patched("2"), patched("")}, 0, false},
		"newer version":     {[]*host{patched("3"), patched("3", unit)}, 0, false},
		"only the canary":   {[]*host{patched("", unit)}, 0, false},
		"unreachable host":  {[]*host{patched("2"), {planned: &remote.Reply{}}}, 0, false},
	} {
		if err := refuseToSpread(c.hosts, c.allowed); (err != nil) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
