package release_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/signature/signaturetest"
)

func build(t testing.TB, key *signaturetest.Key, hosts int) map[string]*release.Ticket {
	t.Helper()
	b := release.New("4f2c91a", 1, time.Now())
	for i := range hosts {
		b.Add(release.Entry{Host: fmt.Sprintf("host-%d", i), Files: map[string]string{"catalog.yaml": "ab"}})
	}
	tickets, err := b.Tickets(func(text []byte) ([]byte, error) { return key.Sign(signature.Catalog, text), nil })
	if err != nil {
		t.Fatal(err)
	}
	return tickets
}

func TestEachHostVerifiesItsPart(t *testing.T) {
	key := signaturetest.New("ci")
	for _, hosts := range []int{1, 2, 3, 100} {
		tickets := build(t, key, hosts)
		for name, ticket := range tickets {
			text, entry, err := ticket.Verify(key.Signers(), name)
			if err != nil || entry.Host != name || text.Revision != "4f2c91a" {
				t.Errorf("%s of %d: %v", name, hosts, err)
			}
		}
	}
}

// A hub that was broken into can send whatever it likes.
func TestWhatAHubCannotDo(t *testing.T) {
	key := signaturetest.New("ci")
	tickets, others := build(t, key, 5), build(t, signaturetest.New("ci"), 5)
	mine := tickets["host-1"]
	for _, tt := range []struct {
		name   string
		change func(*release.Ticket)
		want   string
	}{
		{"give it the part of another host", func(x *release.Ticket) { *x = *tickets["host-2"] }, "is for host-2, not for host-1"},
		{"change the entry", func(x *release.Ticket) {
			x.Entry = []byte(strings.Replace(string(x.Entry), "ab", "cd", 1))
		}, "does not contain"},
		{"change the text", func(x *release.Ticket) { x.Text = strings.Replace(x.Text, "4f2c", "0000", 1) }, "does not match the text"},
		{"sign with another key", func(x *release.Ticket) { *x = *others["host-1"] }, "may not sign"},
		{"use another place", func(x *release.Ticket) { x.Index = 3 }, "does not contain"},
		{"leave the proof out", func(x *release.Ticket) { x.Proof = nil }, "does not contain"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			changed := *mine
			tt.change(&changed)
			if _, _, err := changed.Verify(key.Signers(), "host-1"); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func BenchmarkTickets(b *testing.B) {
	key := signaturetest.New("ci")
	for b.Loop() {
		build(b, key, 10_000)
	}
}
