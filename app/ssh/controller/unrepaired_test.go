package controller

import (
	"testing"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/record/verdict"
)

func TestOnlyAFailureOfItsOwnResourcesFailsAnUndo(t *testing.T) {
	failure := ledger.Failure{
		Changes:  map[string][]string{"file:/srv/shop/.env": nil},
		Findings: []verdict.Finding{{Resource: "compose:/srv/shop"}},
	}
	for id, want := range map[string]fate{
		"file:/srv/shop/.env": unrepaired,
		"compose:/srv/shop":   unrepaired,
		"file:/etc/motd":      converged,
	} {
		h := &host{planned: &remote.Reply{Undoes: "a run", Changes: map[string]string{id: "a digest"}}}
		h.outcome = outcome{stage: started, reply: &remote.Reply{}, unwell: ledger.Failures{failure}}
		if got := h.fate(); got != want {
			t.Errorf("the undo of %s has the fate %d, want %d", id, got, want)
		}
	}
}
