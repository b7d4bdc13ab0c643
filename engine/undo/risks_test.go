package undo

import (
	"encoding/json"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

func TestWhichChangesMayRevokeAccess(t *testing.T) {
	for _, c := range []struct {
		declared, observed string
		want               bool
	}{
		{`{"type":"ufw_rule","name":"web","action":"allow","port":443}`, `null`, false},
		{`{"type":"ufw_rule","name":"web","action":"allow","port":443}`, `{"state":"absent","previous":"{}"}`, false},
		{`{"type":"ufw_rule","name":"web","action":"allow","port":443,"from":"10.0.0.0/8"}`, `{"state":"present"}`, true},
		{`{"type":"ufw_rule","name":"web","action":"deny","port":443}`, `null`, true},
		{`{"type":"ufw_rule","name":"web","action":"allow","state":"absent"}`, `{"state":"present"}`, true},
		{`{"type":"nftables_table","name":"filter"}`, `null`, true},
		{`{"type":"postgres_grant","role":"app"}`, `null`, false},
		{`{"type":"postgres_grant","role":"app","state":"absent"}`, `{"previous":"all"}`, true},
		{`{"type":"mysql_user","name":"app"}`, `{"name":"app"}`, true},
		{`{"type":"user","name":"bob","locked":true}`, `null`, false},
		{`{"type":"user","name":"bob","locked":true}`, `{"locked":false}`, true},
		{`{"type":"user","name":"bob","locked":false,"shell":"/bin/bash"}`, `{"locked":true,"shell":"/bin/false"}`, false},
		{`{"type":"user","name":"bob","groups":["adm","sudo"]}`, `{"groups":["adm"]}`, false},
		{`{"type":"user","name":"bob","groups":["adm"]}`, `{"groups":["adm","sudo"]}`, true},
		{`{"type":"user","name":"bob","expires":"2027-01-01"}`, `{"expires":"never"}`, true},
		{`{"type":"systemd_unit","name":"ufw.service","state":"started"}`, `{"active":false}`, true},
		{`{"type":"systemd_unit","name":"ssh.service","state":"stopped"}`, `{"active":true}`, true},
		{`{"type":"systemd_unit","name":"ssh.service","state":"started"}`, `{"active":true}`, false},
		{`{"type":"sysctl","name":"vm.swappiness","value":"1"}`, `{"value":"60"}`, false},
	} {
		typ := canonical.Members([]byte(c.declared)).Text("type")
		it := drift.Item{Resource: drift.ResourceRef{Type: typ, ID: typ + ":x"}, Declared: json.RawMessage(c.declared), Observed: json.RawMessage(c.observed)}
		changed := factsOf(nil).thingOf(it, []drift.Type{{Name: typ, Traits: *drift.TraitsOf(typ)}}, false)
		if got := changed.revokesAccess(); got != c.want {
			t.Errorf("%s after %s: %t", c.declared, c.observed, got)
		}
	}
}
