package main

import (
	"slices"
	"testing"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/plan"
	"gyrum.ai/fleet/filter"
	"gyrum.ai/fleet/view"
)

func TestWhatARolloutLeavesOut(t *testing.T) {
	v := &view.Fleet{
		Hosts: []view.Host{{Name: "a", State: filter.Error}, {Name: "b", State: filter.Silent}, {Name: "c", State: filter.Error}, {Name: "d", State: filter.Drift}},
		Changes: []view.Change{
			{Resource: drift.ResourceRef{ID: "file:/secret"}, Severity: drift.SeverityError, Blocked: "no key", Hosts: []string{"a"}},
			{Resource: drift.ResourceRef{ID: "file:/skipped"}, Severity: drift.SeverityError, Hosts: []string{"a"}},
			{Resource: drift.ResourceRef{ID: "file:/warning"}, Severity: drift.SeverityWarn, Hosts: []string{"d"}},
			{Resource: drift.ResourceRef{ID: "file:/approved"}, Severity: drift.SeverityDrift, Digest: "sha256:1", Hosts: []string{"a", "d"}},
		},
	}
	want := []string{"b, c: no current check", "file:/secret on a: no key"}
	if got := leftOut(v, plan.Selection{Skip: []string{"file:/skipped"}}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
