package fleetplan

import (
	"context"
	"slices"
	"testing"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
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
	if got := LeftOut(v, plan.Selection{Skip: []string{"file:/skipped"}}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAHostThatIsTooOldForTheCatalogIsLeftOutAtOnce(t *testing.T) {
	old := view.Host{Name: "old", State: filter.Error, Behind: true, Outdated: true}
	old.ReleasedAt = time.Now()
	old.Reported = old.ReleasedAt
	hub := &countingHub{fleet: view.Fleet{Hosts: []view.Host{old}}}

	v, err := CaughtUp(t.Context(), hub, "", t.Errorf)
	if err != nil || hub.asked != 1 {
		t.Fatalf("the hub was asked %d times: %v", hub.asked, err)
	}

	want := []string{"old: gyrum is too old for the published catalog; upgrade it"}
	if got := LeftOut(v, plan.Selection{}); !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

// countingHub always has the same hosts.
type countingHub struct {
	fleet view.Fleet
	asked int
}

func (h *countingHub) Get(_ context.Context, _ string, out any) error {
	h.asked++
	*out.(*view.Fleet) = h.fleet
	return nil
}

func TestACosignerSeesAllOfAnUndo(t *testing.T) {
	plans := map[string]*view.UndoPlan{"a": {Changes: []view.Change{{Diff: "+a"}}}, "b": {Changes: []view.Change{{Diff: "+b"}}}}
	a := plans["a"].Digest("R")
	for name, text := range map[string]approval.Text{
		"shown":           {Undo: "R", Changes: []string{a}, Targets: map[string][]string{a: {"a"}}},
		"another rollout": {Undo: "S", Changes: []string{a}, Targets: map[string][]string{a: {"a"}}},
		"another plan":    {Undo: "R", Changes: []string{a}, Targets: map[string][]string{a: {"a", "b"}}},
		"a hidden change": {Undo: "R", Changes: []string{a, "sha256:1"}, Targets: map[string][]string{a: {"a"}}},
		"hidden, no host": {Undo: "R", Changes: []string{"none", "sha256:1"}, Targets: map[string][]string{"none": {}}},
	} {
		if got := CoversOnly(&text, plans); got != (name == "shown") {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestARetryMeetsTheRunningRollout(t *testing.T) {
	text := approval.Text{Changes: []string{"1"}, Targets: map[string][]string{"1": {"a"}}}
	v := &view.Fleet{Hosts: []view.Host{{Name: "a"}}}
	for state, want := range map[approval.State]bool{approval.Running: true, approval.Waiting: false, approval.Stopped: false, approval.Done: false} {
		all := []view.Rollout{{ID: "R", Record: approval.Record{State: state}, Text: text, Progress: []approval.Progress{{Host: "a"}}}, {ID: "S", Record: approval.Record{State: state}}}
		if err, ids := Conflict(&text, all), Soaking(v, plan.Selection{}, all); (err != nil) != want || slices.Equal(ids, []string{"R"}) != want {
			t.Errorf("%s: %v, %v", state, err, ids)
		}
	}
}
