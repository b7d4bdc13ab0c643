package plugin

import (
	"fmt"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// StateRule names the state of the resources whose observation matches a pattern.
type StateRule struct {
	// Word is the state. It is empty for observations that leave the state unknown.
	Word string `json:"word,omitempty"`
	// Version is the observed field that holds the version.
	Version string `json:"version,omitempty"`
	// When has patterns for the members observed and facts of an observation.
	When map[string]any `json:"when,omitempty"`
}

var wordPattern = lazy.Regexp(`^[a-z][a-z0-9-]{0,31}$`)

// StateOf returns the state that the first matching rule gives an observation. It is empty if no
// rule matches, or if the resource could not be observed.
func (m *Manifest) StateOf(o drift.Observation) drift.State {
	if o.Unobservable != nil {
		return drift.State{}
	}

	for _, rule := range m.States {
		if !rule.matches(o) {
			continue
		}

		state := drift.State{Word: rule.Word}
		if rule.Word != "" && rule.Version != "" {
			state.Version = canonical.Members(o.Observed).Text(rule.Version)
		}
		return state
	}
	return drift.State{}
}

func (r StateRule) matches(o drift.Observation) bool {
	observed, hasObserved := r.When["observed"]
	facts, hasFacts := r.When["facts"]
	return (!hasObserved || matchesPattern(observed, o.Observed)) && (!hasFacts || matchesPattern(facts, o.Facts))
}

// matchesPattern reports whether a value in canonical JSON matches a pattern. A missing value is
// empty, and counts as null, as false and as the empty string.
func matchesPattern(pattern any, value []byte) bool {
	isMissing := len(value) == 0 || string(value) == "null"

	switch want := pattern.(type) {
	case nil:
		return isMissing
	case bool:
		if want {
			return string(value) == "true"
		}
		return isMissing || string(value) == "false"
	case string:
		return (isMissing || value[0] == '"') && canonical.TextOf(value) == want
	case map[string]any:
		if isMissing || value[0] != '{' {
			return false
		}

		members := canonical.Members(value)
		for name, inner := range want {
			if !matchesPattern(inner, members.Get(name)) {
				return false
			}
		}
		return true
	}
	return false
}

// checkStates returns an error for a word that a report cannot carry, and for a pattern of
// something that an observation does not have.
func checkStates(rules []StateRule) error {
	for _, rule := range rules {
		if rule.Word != "" && !wordPattern().MatchString(rule.Word) {
			return fmt.Errorf("states: %q is not a word of up to 32 lower-case letters, digits and hyphens", rule.Word)
		}

		for name := range rule.When {
			if name != "observed" && name != "facts" {
				return fmt.Errorf("states: when: %q is neither observed nor facts", name)
			}
		}
	}
	return nil
}
