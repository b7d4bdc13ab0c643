package secrets

import (
	"encoding/base64"
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
)

func TestAHubCannotSubstituteARecipient(t *testing.T) {
	alice, ci := signaturetest.New("alice"), signaturetest.New("ci")
	signers, err := signature.ParseSigners([]byte("alice " + alice.Public() + "\nci namespaces=\"catalog@gyrum.ai\" " + ci.Public()))
	if err != nil {
		t.Fatal(err)
	}
	// joined returns what a hub has after a new machine has joined.
	joined := func(by *signaturetest.Key, hub, host string) *invite.Recipient {
		i := invite.New(host, pipe.Hub{Pin: hub}, "", time.Hour, time.Now())
		voucher, _ := i.Vouch(func(text []byte) ([]byte, error) { return by.Sign(signature.Approval, text), nil })
		public, err := EnsureKey(filepath.Join(t.TempDir(), "age.key"), "")
		i.Offer(public)
		i.Identity = "AGE-SECRET-KEY"
		request := i.Request("")
		seen, _ := json.Marshal([]any{i.Entry("", false), voucher, request})
		if err != nil || strings.Contains(string(seen), base64.StdEncoding.EncodeToString(i.Seed)) || strings.Contains(string(seen), i.Identity) {
			t.Fatalf("the hub sees %s; %v", seen, err)
		}
		request.Recipient.Voucher = voucher
		return request.Recipient
	}
	pins, _ := ParseRecipients("")
	k := &Vault{Recipients: pins}
	learn := func(r *invite.Recipient) error {
		return k.Learn(Recipient{Kind: Host, Name: "db", Key: k.Key(Host, "db")}, r, "hub", signers)
	}
	genuine, own := joined(alice, "hub", "db"), joined(signaturetest.New("mallory"), "hub", "db")
	for name, r := range map[string]*invite.Recipient{
		"its own invitation": own, "a publisher's invitation": joined(ci, "hub", "db"),
		"another host": joined(alice, "hub", "web"), "another hub": joined(alice, "other", "db"),
		"no voucher":          {Age: own.Age, Signature: own.Signature},
		"another age key":     {Age: own.Age, Signature: genuine.Signature, Voucher: genuine.Voucher},
		"another signing key": {Age: own.Age, Signature: own.Signature, Voucher: &invite.Voucher{Key: own.Voucher.Key, Signature: genuine.Voucher.Signature}},
	} {
		if learn(r) == nil || k.String() != "" {
			t.Fatalf("%s is accepted", name)
		}
	}
	if err := learn(genuine); err != nil {
		t.Fatal(err)
	}
	if learn(joined(alice, "hub", "db")) == nil || k.Key(Host, "db") != genuine.Age {
		t.Error("a pinned key was replaced")
	}
}
