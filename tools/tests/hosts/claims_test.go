package hosts

import (
	"slices"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestClaimsOfTheReadme asks nginx, nft, sshd and the other subjects about each claim under "Why gyrum" that concerns running services.
func TestClaimsOfTheReadme(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	h := bootServer(t)
	declare := func(value int) { h.declare(slices.Repeat([]int{value}, len(subjects))) }
	allUse := func(when string, value int, except ...string) {
		t.Helper()
		for _, s := range subjects {
			if slices.Contains(except, s.name) {
				continue
			}
			if err := h.uses(s, value); err != nil {
				t.Errorf("%s: %v", when, err)
			}
		}
	}
	declare(1)
	h.applyPlan()
	for _, s := range subjects {
		h.edit(s, 4)
		h.Shell(s.load)
	}
	h.applyPlan()
	allUse("after the repair of manual edits", 1)

	declare(2)
	approved := h.check().last().PlanHash
	if r := h.rehearse(); r.Exit != 0 || !slices.Contains(r.Running, "nginx.service") {
		t.Errorf("rehearsal: %+v", r)
	}
	declare(6)
	if o := h.gyrum("apply", "--confirm-plan", approved); o.code != 3 {
		t.Errorf("the approval of another plan: %s", o)
	}
	allUse("after a check, a rehearsal and a refused plan", 1)

	h.mustApply("--confirm-within", "1h")
	allUse("before the confirmation", 6)
	h.Shell("systemctl start --wait gyrum-undo.service") // as its timer would
	allUse("after the undo", 1, "command")
	declare(1)
	h.applyPlan()
	allUse("after the next apply", 1)
}
