package approval_test

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/signature/signaturetest"
)

func TestAnUndoPolicyNeedsEverySignature(t *testing.T) {
	const different = "different approvals"
	carol := signaturetest.New("carol")
	keys := []*signaturetest.Key{alice, bob, carol}

	for signed, want := range map[string]string{
		"unhealthy,unhealthy":  "unhealthy",
		"unhealthy,":           "",
		",unhealthy":           "",
		"never,":               "",
		"outage,,outage":       "",
		"failure,failure":      "failure",
		"failure,only the old": "failure",
		"failure,":             different,
		"unhealthy,never":      different,
		"unhealthy,failure":    different,
	} {
		var all []approval.Signed
		for i, policy := range strings.Split(signed, ",") {
			x := text()
			x.SetUndoOn(policy)
			if policy == "only the old" {
				x.UndoOn, x.UndoOnFailure = "", true
			}
			all = append(all, sign(t, x, keys[i], signedAt))
		}

		verified, err := approval.Verify(all, append(carol.Signers(), people...), len(all))
		if want == different {
			if !strings.Contains(fmt.Sprint(err), different) {
				t.Errorf("%s: got %v", signed, err)
			}
			continue
		}
		if err != nil || verified.UndoPolicy() != want {
			t.Fatalf("%s: a host gets %+v, want %q: %v", signed, verified, want, err)
		}
		if shown, err := approval.Read(all); err != nil || shown.Undoing() != verified.Undoing() {
			t.Errorf("%s: the hub shows %+v: %v", signed, shown, err)
		}
	}
}

func TestOnlyAnApplyHasAnUndoPolicy(t *testing.T) {
	for want, change := range map[string]func(*approval.Text){
		"does not know the value": func(x *approval.Text) { x.UndoOn = "always" },
		"belongs to undo_on":      func(x *approval.Text) { x.UndoOnFailure = true },
		"undo_on: failure":        func(x *approval.Text) { x.UndoOn = "failure" },
		"only the approval":       func(x *approval.Text) { x.Patch = &approval.Patch{} },
		"of an apply": func(x *approval.Text) {
			x.Undo = "01MA1EBZ7M3K5V9Q2W8XN4RTYE"
			x.Targets = map[string][]string{"sha256:a": {"web-1"}}
		},
	} {
		x := text()
		x.SetUndoOn("outage")
		change(&x)
		_, err := x.Sign(signedAt, func([]byte) ([]byte, error) { return nil, nil })
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
