package main

import (
	"testing"

	"gyrum.ai/cmd/gyrum/internal/remote"
	"gyrum.ai/engine/drift"
)

func TestARepeatedPatchSparesWorkingHosts(t *testing.T) {
	host := func(version string, failing ...string) *sshHost {
		plan := &drift.Report{Patch: &drift.Patch{Failing: failing}}
		if version != "" {
			plan.Patch.Versions = []string{"app=" + version}
			plan.Items = []drift.Item{{Role: drift.PatchRole, Resource: drift.ResourceRef{ID: "package:app"}, Changes: []drift.Change{{From: "1"}}}}
		}
		return &sshHost{planned: &remote.Reply{Plan: plan}}
	}
	const unit = "systemd_unit:app.service"
	for name, c := range map[string]struct {
		hosts   []*sshHost
		allowed int
		refused bool
	}{
		"failed canary":     {[]*sshHost{host("2"), host("", unit)}, 0, true},
		"tolerated failure": {[]*sshHost{host("2"), host("", unit)}, 1, false},
		"good canary":       {[]*sshHost{host("2"), host("")}, 0, false},
		"newer version":     {[]*sshHost{host("3"), host("3", unit)}, 0, false},
		"only the canary":   {[]*sshHost{host("", unit)}, 0, false},
		"unreachable host":  {[]*sshHost{host("2"), {planned: &remote.Reply{}}}, 0, false},
	} {
		if err := refuseToSpread(c.hosts, c.allowed); (err != nil) != c.refused {
			t.Errorf("%s: %v", name, err)
		}
	}
}
