package plugin

import (
	"fmt"
	"testing"

	"gyrum.ai/internal/drift"
)

func manifestWithStates(member string) (*Manifest, error) {
	const text = `{"plugin": {"type": "x_a", "version": 1, "abi": 1, "verbs": ["write"], "decision": "0001-a", %s
		"observe": {}, "apply": {}}}`
	return ParseManifest(fmt.Appendf(nil, text, member))
}

func TestRulesNameTheStateOfAnObservation(t *testing.T) {
	m, err := manifestWithStates(`"states": [
		{"when": {"facts": {"server": {"answer": "none"}}}, "version": "release"},
		{"word": "absent", "when": {"observed": null}},
		{"word": "on", "version": "release", "when": {"observed": {"on": true}}},
		{"word": "off", "when": {"observed": {"on": false, "doubt": null}}}],`)
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range []struct {
		observed, facts string
		want            drift.State
	}{
		{``, ``, drift.State{Word: "absent"}},
		{`null`, `{"server":"none"}`, drift.State{Word: "absent"}},
		{`{"on":true,"release":"1:2.0"}`, ``, drift.State{Word: "on", Version: "1:2.0"}},
		{`{"on":true,"release":2}`, ``, drift.State{Word: "on"}},
		{`{"on":true,"release":"1"}`, `{"server":{"answer":"none"}}`, drift.State{}},
		{`{"on":false,"release":"1"}`, ``, drift.State{Word: "off"}},
		{`{}`, ``, drift.State{Word: "off"}},
		{`{"doubt":"x"}`, ``, drift.State{}},
		{`{"on":"true"}`, ``, drift.State{}},
	} {
		got := m.StateOf(drift.Observation{Observed: []byte(c.observed), Facts: []byte(c.facts)})
		if got != c.want {
			t.Errorf("%s with the facts %s: got %v, want %v", c.observed, c.facts, got, c.want)
		}
	}

	if got := m.StateOf(drift.Observation{Unobservable: &drift.Reason{}}); got != (drift.State{}) {
		t.Errorf("a resource that was not observed is %v", got)
	}
}

func TestRulesForStatesAreOptionalAndEnterNoDigest(t *testing.T) {
	without, err := manifestWithStates("")
	if err != nil {
		t.Fatal(err)
	}
	with, err := manifestWithStates(`"states": [{"word": "present"}],`)
	if err != nil {
		t.Fatal(err)
	}

	if got := without.StateOf(drift.Observation{}); got != (drift.State{}) {
		t.Errorf("a type without rules has the state %v", got)
	}
	if with.Digest() != without.Digest() {
		t.Error("the rules change the manifest's digest, and so the plan hash")
	}
}

func TestAManifestWithAWrongRuleIsRefused(t *testing.T) {
	for _, rule := range []string{
		`{"word": "Up"}`, `{"word": "not up"}`, `{"word": "a=b"}`, `{"word": "up", "when": {"declared": null}}`,
	} {
		if _, err := manifestWithStates(`"states": [` + rule + `],`); err == nil {
			t.Errorf("%s is accepted", rule)
		}
	}
}
