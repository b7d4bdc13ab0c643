package main

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/signature"
)

func TestSecretFetchesHostKeysFromTheCatalogsHub(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and runs the programs")
	}
	t.Parallel()
	const hostKey = "age1ql3z7hjy54pw3hyww5ayyfg7zqgvc7w3j2elw8zmrj2kg5sfn9aqmcac8p"
	f := newTestFleet(t, map[string]string{
		"hosts/web-1.yaml": "name: web-1\nroles: [db]\n",
		"host-roles/db.yaml": "role: db\nversion: 1\nresources:\n" +
			"  - {type: file, path: /etc/db, mode: \"0600\", content: {secret_ref: \"age:secrets/db.age\"}}\n",
	})
	f.write("signers", f.signers())
	f.write("hub.url", f.address+"#"+f.pin+"\n")
	f.joinWithAgeKey("web-1", hostKey)

	out, err := f.run("unset GYRUM_HUB; gyrum secret generate db --no-cache --catalog " + f.dir)
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	wantText(t, out, "pinned the key of web-1, invited by alice", "encrypted for web-1")
	recipients, err := os.ReadFile(filepath.Join(f.dir, "recipients"))
	noError(t, err)
	wantText(t, string(recipients), "host web-1 "+hostKey)
}

// joinWithAgeKey lets a host join with an invitation by which alice vouches for its public age key.
func (f *testFleet) joinWithAgeKey(name, key string) {
	f.t.Helper()
	invitation := invite.New(name, pipe.Hub{Address: f.address, Pin: f.pin}, f.signers(), time.Hour, time.Now())
	voucher, err := invitation.Vouch(func(text []byte) ([]byte, error) { return f.alice.Sign(signature.Approval, text), nil })
	noError(f.t, err)
	entry := invitation.Entry(f.signers(), false)
	entry.Voucher = voucher
	f.must(http.MethodPost, "/infra/invites", entry, nil)

	invitation.Offer(key)
	_, _, err = member.Join(f.t.Context(), f.link, invitation)
	noError(f.t, err)
}
