package drift

import "testing"

func TestEachReasonHasAClass(t *testing.T) {
	for _, w := range Reasons() {
		if w.Class != ClassDifference && w.Class != ClassProblem && w.Class != ClassNote {
			t.Errorf("%s has the class %q", w.Name, w.Class)
		}
	}
}

// gyrum explain finds only the first entry of a code.
func TestEachReasonIsDescribedOnce(t *testing.T) {
	seen := map[string]bool{}
	for _, w := range Reasons() {
		if seen[w.Name] {
			t.Errorf("%s has two entries", w.Name)
		}
		seen[w.Name] = true
	}
}
