package controller

import (
	"strings"
	"testing"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

func TestAJointPatchPlanNamesRemovalsAndLimits(t *testing.T) {
	planOf := func(p drift.Patch) *view.PatchPlan { return patchPlanOf(&remote.Reply{Plan: &drift.Report{Patch: &p}}) }
	plans := map[string]*view.PatchPlan{
		"a": planOf(drift.Patch{Versions: []string{"linux-image-6.1.0-1-amd64=none"}}),
		"b": planOf(drift.Patch{HeldBack: []drift.Update{{Name: "sudo", To: "2", Security: true, HeldBack: "pinned"}}, Notes: []string{"a list expired"}}),
	}
	const want = "Remove old kernels: linux-image-6.1.0-1-amd64 (a) Left as it is: sudo 2 (security): pinned (b) Notes: a list expired (b) All updates are held back on b."
	if got := strings.Join(strings.Fields(text.Style{}.PatchPlans(plans)), " "); got != want {
		t.Error(got)
	}
	if err := approval.CheckVersions(plans["a"].Versions()); err != nil { // hubs of earlier releases apply the same rule
		t.Error(err)
	}
}
