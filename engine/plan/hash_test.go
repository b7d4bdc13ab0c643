package plan

import (
	"encoding/json"
	"testing"

	"gyrum.ai/internal/drift"
)

// An undo is planned while the new version crashes, and the host plans again before it acts.
func TestACrashBetweenTwoLooksKeepsThePlanThatReplacesItsCause(t *testing.T) {
	hashOf := func(reason string, changedInputs ...string) string {
		start := drift.Item{
			Resource:      drift.ResourceRef{ID: "compose:/opt/shop", Type: "compose"},
			Declared:      json.RawMessage(`{"state":"up"}`),
			Observed:      json.RawMessage(`{"state":"up"}`),
			Action:        drift.Action{Verb: drift.Start},
			Reason:        drift.Reason{Code: reason},
			ChangedInputs: changedInputs,
		}

		hash, err := new(Options).hash(PriorState{}, nil, []drift.Item{start})
		if err != nil {
			t.Fatal(err)
		}
		return hash
	}

	const input = "file:/opt/shop/compose.yaml"
	confirmed := hashOf("input-changes", input)

	for _, reason := range []string{"crash-loop", "unhealthy", "failed-state"} {
		if hashOf(reason, input) != confirmed {
			t.Errorf("%s changes the hash of a plan that changes the service's inputs", reason)
		}
		if hashOf(reason) == hashOf("stale") {
			t.Errorf("%s does not enter the hash of a plan that leaves the service's inputs alone", reason)
		}
	}

	if hashOf("missing", input) == confirmed {
		t.Error("a removed container does not change the hash")
	}
}
