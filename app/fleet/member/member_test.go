package member

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/nats-io/nkeys"

	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/pipe"
)

// deaf is a hub that answers nothing, although the connection to it stays.
type deaf struct{ renewals int }

var errDeaf = errors.New("no answer in time")

func (d *deaf) Login(context.Context, pipe.Login) error               { return nil }
func (d *deaf) Request(context.Context, pipe.Message) ([]byte, error) { return nil, errDeaf }
func (d *deaf) Send(context.Context, pipe.Message) error              { return nil }
func (d *deaf) Close() error                                          { return nil }
func (d *deaf) HTTP(context.Context, pipe.HTTP) (pipe.Reply, error) {
	d.renewals++
	return pipe.Reply{}, errDeaf
}

func member(t *testing.T) *Member {
	t.Helper()
	key, err := nkeys.CreateUser()
	if err != nil {
		t.Fatal(err)
	}
	seed, err := key.Seed()
	if err != nil {
		t.Fatal(err)
	}
	return &Member{folder: folder(t.TempDir()), Config: Config{Membership: invite.Membership{Host: "web-1", Seed: string(seed)}, Log: func(string) {}}}
}

// Otherwise the host would miss an approval until the hub has other news.
func TestApprovalsAreReadAgain(t *testing.T) {
	if again := member(t).decide(t.Context(), &deaf{}); again <= 0 || again > time.Minute {
		t.Errorf("the host looks for approvals again after %v", again)
	}
}

func TestCredentialsAreRenewed(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		renewed, until time.Time
		due            bool
	}{
		"new ones":                         {now.Add(-time.Hour), now.Add(100 * time.Hour), false},
		"half of their time is over":       {now.Add(-100 * time.Hour), now.Add(90 * time.Hour), true},
		"made while the clock was wrong":   {now.AddDate(14, 0, 0), now.Add(100 * time.Hour), true},
		"made before the clock was mended": {now.AddDate(-50, 0, 0), now.Add(100 * time.Hour), true},
	} {
		m, hub := member(t), &deaf{}
		m.RenewedAt, m.Until = c.renewed, c.until
		if m.renewal(t.Context(), hub); (hub.renewals > 0) != c.due {
			t.Errorf("%s: %d attempts", name, hub.renewals)
		}
	}
}
