package plan

import (
	"encoding/json"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestChangeDigestCoversCiphertextsAndCustomPlugins(t *testing.T) {
	digest := func(typ, module, ciphertext string) string {
		o := &Options{Types: []drift.Type{{Name: typ, Apply: module}}}
		items := []drift.Item{{Resource: drift.ResourceRef{Type: typ, ID: typ + ":db"}, Declared: []byte(`{"name":"db"}`),
			Action: drift.Action{Verb: drift.Write}, Severity: drift.SeverityDrift, Bound: map[string]string{"age:db.age": ciphertext}}}
		o.bindModules(items)
		_, onHost, err := ChangeDigests(o.Types, items)
		if err != nil {
			t.Fatal(err)
		}
		sent, _ := Portable(items[0])
		raw, _ := json.Marshal([]drift.Item{sent})
		var received []drift.Item
		if err := json.Unmarshal(raw, &received); err != nil {
			t.Fatal(err)
		}
		if _, atApprover, err := ChangeDigests(o.Types, received); err != nil || atApprover != onHost {
			t.Errorf("the host computes %s, and the approver %s: %v", onHost, atApprover, err)
		}
		return onHost
	}
	if digest("file", "1", "a") == digest("file", "1", "b") {
		t.Error("two ciphertexts have one digest")
	}
	if digest("x_db", "1", "a") == digest("x_db", "2", "a") {
		t.Error("two custom plugins have one digest")
	}
	if digest("file", "1", "a") != digest("file", "2", "a") {
		t.Error("an upgrade of gyrum changes the digest")
	}
}
