package member

import (
	"slices"
	"testing"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

func TestOnlyAProofMakesAFailureNoChange(t *testing.T) {
	failed := func(output string) *journal.Log {
		return &journal.Log{
			Items:   []drift.Item{{Result: &drift.Result{Status: drift.Failed, Output: []byte(output)}}},
			Records: []journal.Record{{Effect: &journal.Effect{Phase: "after"}}},
			End:     &journal.End{},
		}
	}
	refused, interrupted := failed(""), failed(`{"changed":[]}`)
	refused.Records, interrupted.End = nil, nil

	for name, c := range map[string]struct {
		log  *journal.Log
		want bool
	}{
		"a missing package":       {failed(`{"changed":[]}`), true},
		"a refusal before effect": {refused, true},
		"only a dependency":       {failed(`{"changed":["libfoo=1"]}`), false},
		"a command":               {failed(`{"exit":1}`), false},
		"no output":               {failed(""), false},
		"an interrupted run":      {interrupted, false},
	} {
		if got := changedNothing(c.log); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestAFailureIsBlamedOnlyForWhatItHasBroken(t *testing.T) {
	units := []string{"changed.service", "other.service", "stopped.service", "later.service"}
	u := soaking(running(units...))
	u.Result, u.Changed, u.Ongoing = string(approval.Failed), true, true
	want := func(hasJustFailed bool, findings map[string]verdict.Kind, broken ...string) {
		t.Helper()
		now := running(units...)
		for unit, kind := range findings {
			now.Findings = append(now.Findings, verdict.Finding{Kind: kind, Subject: unit + ".service"})
		}
		for i, unit := range broken {
			broken[i] = "systemd_unit:" + unit + ".service"
		}

		u.noteBroken(now, hasJustFailed)
		if !slices.Equal(slices.Sorted(slices.Values(u.Broken)), broken) {
			t.Errorf("with %v, the rollout has broken %q", findings, u.Broken)
		}
	}

	want(true, map[string]verdict.Kind{"other": verdict.Failed, "stopped": verdict.Down}, "other")
	want(false, map[string]verdict.Kind{"other": verdict.Failed, "later": verdict.Failed}, "other")
	want(false, map[string]verdict.Kind{"changed": verdict.Down}, "changed")
	want(false, map[string]verdict.Kind{"other": verdict.Failed})
	u.Changed = false
	want(true, map[string]verdict.Kind{"other": verdict.Failed})
}
