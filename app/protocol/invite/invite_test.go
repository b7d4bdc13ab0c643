package invite_test

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/pipe"
)

// Security claim: A joining host authenticates the hub and accepts only the inviter's signers. A
// client that pins the hub's key sends nothing to a TLS proxy.
func TestBothSidesProveThemselves(t *testing.T) {
	now := time.Now()
	const signers = "alice ssh-ed25519 AAAA\n"
	made := invite.New("web-7", pipe.Hub{Address: "https://hub:8443", Pin: "pin"}, signers, time.Hour, now)
	entry := made.Entry(signers, false)
	host, err := invite.Parse(" " + made.String() + "\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		name string
		// request and reply change what is sent.
		request func(*invite.Request)
		reply   func(*invite.Reply)
		pin     string
		after   time.Duration
		want    string
	}{
		{name: "as meant"},
		{name: "late", after: 61 * time.Minute, want: "expired at"},
		{name: "another name", request: func(r *invite.Request) { r.Host = "db-1" }, want: "another host"},
		{name: "a proxy puts in its own key", request: func(r *invite.Request) { r.Key = "UMALLORY" }, want: "another host"},
		{name: "a proxy passes it on", pin: "other", want: "another hub"},
		{name: "a false hub", reply: func(r *invite.Reply) { r.Proof = nil }, want: "does not know the invitation"},
		{name: "other credentials", reply: func(r *invite.Reply) { r.Credentials = "x" }, want: "does not know the invitation"},
		{name: "a stolen hub", reply: func(r *invite.Reply) { r.Signers = "mallory ssh-ed25519 AAAA\n" }, want: "other signers"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			request := host.Request("UHOST")
			if tt.request != nil {
				tt.request(&request)
			}
			pin := "pin"
			if tt.pin != "" {
				pin = tt.pin
			}
			err := entry.Check(request, pin, now.Add(tt.after))
			if err == nil {
				reply := invite.Reply{Credentials: "jwt", URLs: []string{"tls://hub:4222"}}
				entry.Sign(&reply, "UHOST")
				if tt.reply != nil {
					tt.reply(&reply)
				}
				err = host.Accept(&reply, "UHOST")
			}
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("got %v", err)
			}
		})
	}
	for _, word := range []string{"", "gj1.", "gj1.e30", "gj2" + made.String()[3:], made.String()[:50]} {
		if _, err := invite.Parse(word); err == nil {
			t.Errorf("%q is an invitation", word)
		}
	}
}
