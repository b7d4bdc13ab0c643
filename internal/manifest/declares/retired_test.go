package declares

import (
	"testing"

	"gyrum.ai/internal/drift"
)

func TestFieldsThatOnlyThePluginInterprets(t *testing.T) {
	for _, c := range []struct {
		holds        func(*drift.Resource) bool
		kind, fields string
		want         bool
	}{
		{StaysStopped, "systemd_unit", `{"state":"stopped","enabled":false}`, true},
		{StaysStopped, "systemd_unit", `{"state":"stopped","enabled":true}`, false},
		{Purges, "package", `{"state":"absent","purge":true}`, true},
		{Purges, "package", `{"state":"absent"}`, false},
	} {
		if got := c.holds(&drift.Resource{Type: c.kind, Declared: []byte(c.fields)}); got != c.want {
			t.Errorf("%s %s: got %v", c.kind, c.fields, got)
		}
	}
}
