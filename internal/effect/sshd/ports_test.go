package sshd

import (
	"context"
	"testing"

	"gyrum.ai/internal/drift"
)

// withUnits is a host on which every unit runs.
type withUnits struct {
	Host
	enabled bool
}

func (h withUnits) UnitState(context.Context, string) (active, enabled bool, err error) {
	return true, h.enabled, nil
}

func TestAPlanDecidesWhetherAUnitStartsAtBoot(t *testing.T) {
	for _, c := range []struct {
		declared      string
		before, after bool
	}{
		{`{"name":"ssh.socket","enabled":true}`, false, true},
		{`{"name":"ssh.socket","enabled":false}`, true, false},
		{`{"name":"ssh.socket","masked":true}`, true, false},
		{`{"name":"ssh.socket","masked":false}`, true, true},
		{`{"name":"ssh.socket","state":"stopped"}`, true, true},
		{`{"name":"ssh.socket","state":"started"}`, false, false},
		{`{"name":"ssh.service","enabled":false}`, true, true},
	} {
		unit := &drift.Resource{Type: "systemd_unit", Declared: []byte(c.declared)}
		got := New(withUnits{enabled: c.before}, nil).unitAfter(t.Context(), sshSocket, []*drift.Resource{unit}, nil)
		if got.enabled != c.after {
			t.Errorf("%s: enabled goes from %v to %v, want %v", c.declared, c.before, got.enabled, c.after)
		}
	}
}
