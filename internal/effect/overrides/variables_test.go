package overrides

import (
	"strings"
	"testing"
)

func TestReplacing(t *testing.T) {
	for text, want := range map[string]int{
		"A=1\nA=2": 1, "A=1\nA=2\nA='1'": 0, "A=1\nA=1 # again": 0,
		"A=1\nA=$A:2": 0, "A=1\nexport A=2\nA=$A:3": 1, "A=1\n#A=2\nAB=2": 0,
	} {
		got := replacing(strings.Split(text, "\n"), 0)
		if got != want {
			t.Errorf("%q: got %d, want %d", text, got, want)
		}
	}
}

func TestMayUse(t *testing.T) {
	for line, want := range map[string]bool{
		"": false, " # $A": false, "export b=1": false, "B=${A}": true, "if x; then": true, "run-job": true,
	} {
		if mayUse(line, "A") != want {
			t.Errorf("%q: want %v", line, want)
		}
	}
}
