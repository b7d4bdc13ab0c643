package text

import (
	"testing"

	"gyrum.ai/app/protocol/view"
)

func TestThePausedNoteSaysWhoseReasonItShows(t *testing.T) {
	v := &view.Fleet{Hosts: []view.Host{{Name: "a", Paused: "lunch"}, {Name: "b", Paused: "moving"}, {Name: "c"}}}
	for want, hosts := range map[string][]string{
		"":                                      {"c"},
		"a cannot change now (lunch).\n":        {"a", "c"},
		"a, b cannot change now (b: moving).\n": {"a", "b"},
	} {
		if got := (Style{}).Paused(v, hosts); got != want {
			t.Errorf("%v: got %q, want %q", hosts, got, want)
		}
	}
}
