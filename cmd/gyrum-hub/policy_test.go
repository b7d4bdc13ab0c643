package main

import (
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine"
)

// publishPolicy publishes the catalog with a new policy that follows status, whether or not these keys are enough. Without keys, it
// keeps the policy in force.
func (f *testFleet) publishPolicy(status *release.PolicyStatus, keys ...*signaturetest.Key) error {
	c, err := engine.OpenCatalog(f.dir, f.store)
	if err != nil {
		return err
	}
	defer c.Close()
	b, err := release.Pack(c, time.Now())
	if err != nil {
		return err
	}
	d, err := b.Draft(f.pin, f.signers(), status, nil)
	if err != nil {
		return err
	}
	for _, k := range keys {
		d.Signed.Signatures = append(d.Signed.Signatures, string(k.Sign(signature.Approval, []byte(d.Signed.Text))))
	}
	if len(keys) == 0 {
		d.Keep()
	} else {
		d.Adopt()
	}
	bundle, err := b.Sign(f.signers(), func(text []byte) ([]byte, error) { return f.alice.Sign(signature.Catalog, text), nil })
	if err != nil {
		return err
	}
	var sender view.SignedIn
	f.must(http.MethodPost, "/releases/announce", bundle, &sender)
	defer func(admin string) { f.token = admin }(f.token)
	f.token = sender.Token
	for digest, raw := range b.Content {
		f.must(http.MethodPut, "/files/"+digest, raw, nil)
	}
	return f.call(http.MethodPost, "/releases", bundle, nil)
}

func TestTheHubChecksPolicies(t *testing.T) {
	t.Parallel()
	files := maps.Clone(small)
	files["catalog.yaml"] = "approvals: {people: 2}\n"
	f, bob, stranger := newTestFleet(t, files), signaturetest.New("bob"), signaturetest.New("stranger")
	f.others = "bob " + bob.Public() + "\n"
	expect := func(err error, want string) {
		t.Helper()
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Fatalf("want %q, got %v", want, err)
		}
	}
	var none, status release.PolicyStatus
	expect(f.publishPolicy(&none, f.alice), "")
	f.must(http.MethodPost, "/policy", nil, &status)
	f.write("catalog.yaml", "approvals: {people: 1}\n")
	expect(f.publishPolicy(&status, f.alice, f.alice, stranger), "1 of 2")
	expect(f.publishPolicy(&none, f.alice, bob), "changed in the meantime") // it would drop the history
	expect(f.publishPolicy(&status, f.alice, bob), "")

	f.token = ""
	expect(f.call(http.MethodPost, "/policy", nil, nil), "sign in")
	query := release.PolicyQuery{At: time.Now(), Namespace: signature.Approval}
	for key, want := range map[*signaturetest.Key]string{bob: "", stranger: "may not sign"} {
		query.Signature = string(key.Sign(query.Namespace, query.Signed(f.pin)))
		expect(f.call(http.MethodPost, "/policy", query, nil), want)
	}
	text := status.History[0].Text
	for key, want := range map[*signaturetest.Key]string{bob: "changed in the meantime", stranger: "may not sign"} {
		signed := release.SignedPolicy{Text: text, Signatures: []string{string(key.Sign(signature.Approval, []byte(text)))}}
		expect(f.call(http.MethodPost, "/policy/signatures", signed, nil), want)
	}
}
