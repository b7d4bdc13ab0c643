package undo

import (
	"fmt"
	"testing"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

// The resource declares the weight 50, and has 1 just before its action.
func TestAnUndoRestoresTheStateBeforeARestart(t *testing.T) {
	var traits drift.Traits
	traits.Restores = []string{"weight"}
	traits.Undo = drift.Redeclare
	for _, c := range []struct {
		name, planned string
		pass          int
		want          string
	}{
		{"reset after the plan", `{"weight":7}`, 1, "7"},
		{"as declared until the second pass", `{"weight":1}`, 2, "50"},
		{"the daemon was stopped", `{"program":"stopped"}`, 1, "1"},
		{"the client was missing", `{"program":"missing"}`, 1, "1"},
	} {
		planned := drift.Item{Resource: drift.ResourceRef{Type: "x_a", ID: "x_a:s"}, Pass: c.pass,
			Declared: []byte(`{"type":"x_a","weight":50}`), Observed: []byte(c.planned)}
		executed := planned
		executed.Observed = []byte(`{"weight":1}`)
		log := &journal.Log{Items: []drift.Item{executed}, Records: []journal.Record{
			{Plan: &journal.Plan{Items: []drift.Item{planned}}},
			{Effect: &journal.Effect{Phase: "before", Name: "program_change", Target: "x_a:s"}},
		}}

		things := factsOf(nil).thingsOf(log, []drift.Type{{Name: "x_a", Traits: traits}}, false, &Result{})
		restored, err := things[0].takeBack(false)
		if err != nil || fmt.Sprint(restored.Declared["weight"]) != c.want {
			t.Errorf("%s: got %+v, %v", c.name, restored, err)
		}
	}
}
