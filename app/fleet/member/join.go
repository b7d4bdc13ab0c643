package member

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nkeys"

	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/internal/record/state"
)

const (
	maxReply = 1 << 20
	// renewAgain is the time until the next attempt to renew the credentials.
	renewAgain = 10 * time.Minute
	// askAgain is the time between two questions whether the host may join.
	askAgain = 2 * time.Second
)

// Requester sends requests to a hub's web server.
type Requester interface {
	HTTP(ctx context.Context, r pipe.HTTP) (pipe.Reply, error)
}

// Join makes a key for the host and joins the hub of an invitation. It changes nothing on the host.
func Join(ctx context.Context, link Requester, i *invite.Invite) (m *invite.Membership, signers string, err error) {
	key, err := newKey()
	if err != nil {
		return nil, "", err
	}
	var reply invite.Reply
	if err := Call(ctx, link, pipe.HTTP{Hub: i.Hub, Method: pipe.Post, Path: "/join"}, i.Request(key.public), &reply); err != nil {
		return nil, "", err
	}
	if err := i.Accept(&reply, key.public); err != nil {
		return nil, "", err
	}
	if m = key.membership(i.Host, i.Hub, &reply); i.Pool != "" {
		m.Pool, m.JoinedAt = i.Pool, m.RenewedAt
	}
	return m, reply.Signers, nil
}

// Ask lets a host join a hub without an invitation. show gets the code that an operator compares. Ask returns when somebody has let
// the host in.
func Ask(ctx context.Context, link Requester, host, address string, show func(code string)) (m *invite.Membership, signers string, err error) {
	key, err := newKey()
	if err != nil {
		return nil, "", err
	}
	hub := pipe.Hub{Address: address, Pin: pipe.AnyPin}
	for shown := ""; ; {
		answer, err := send(ctx, link, pipe.HTTP{Hub: hub, Method: pipe.Post, Path: "/ask"}, invite.Asking{Host: host, Key: key.public})
		if err != nil {
			return nil, "", err
		}
		hub.Pin = answer.Pin // from here on, it has to be the same hub
		var reply invite.Reply
		if err := json.Unmarshal(answer.Body, &reply); err != nil {
			return nil, "", err
		}
		code := invite.Code(hub.Pin, key.public, reply.Signers)
		switch {
		case shown == "":
			shown = code
			show(code)
		case code != shown:
			return nil, "", errors.New("the hub has exchanged its signers meanwhile; nothing was changed")
		}
		if reply.Credentials != "" {
			return key.membership(host, hub, &reply), reply.Signers, nil
		}
		select {
		case <-ctx.Done():
			return nil, "", context.Cause(ctx)
		case <-time.After(askAgain):
		}
	}
}

// hostKey is a new key of a host.
type hostKey struct{ public, seed string }

func newKey() (k hostKey, err error) {
	pair, err := nkeys.CreateUser()
	if err != nil {
		return k, err
	}
	if k.public, err = pair.PublicKey(); err != nil {
		return k, err
	}
	seed, err := pair.Seed()
	k.seed = string(seed)
	return k, err
}

func (k hostKey) membership(host string, hub pipe.Hub, r *invite.Reply) *invite.Membership {
	return &invite.Membership{Host: host, Hub: hub, URLs: r.URLs, MessagesPin: r.MessagesPin, Seed: k.seed, Credentials: r.Credentials, RenewedAt: time.Now().UTC(), Until: r.Until}
}

// send sends a document or its bytes to a hub. An answer with another status than OK is a Refusal.
func send(ctx context.Context, link Requester, r pipe.HTTP, in any) (reply pipe.Reply, err error) {
	if raw, is := in.([]byte); is {
		r.Body = raw
	} else if in != nil {
		if r.Body, err = json.Marshal(in); err != nil {
			return reply, err
		}
	}
	r.Limit = cmp.Or(r.Limit, maxReply)
	if reply, err = link.HTTP(ctx, r); err == nil && reply.Status != pipe.StatusOK {
		err = &Refusal{reply.Status, strings.TrimSpace(string(reply.Body))}
	}
	return reply, err
}

// Call sends a document to a hub and reads the one that it answers. in can be a document or its bytes, and both can be nil. Without a limit, the
// answer has at most 1 MiB.
func Call(ctx context.Context, link Requester, r pipe.HTTP, in, out any) error {
	reply, err := send(ctx, link, r, in)
	switch text, is := out.(*string); {
	case err != nil || out == nil:
		return err
	case is:
		*text = string(reply.Body)
		return nil
	}
	return json.Unmarshal(reply.Body, out)
}

// Refusal is the error of a hub that does not do what it was asked for.
type Refusal struct {
	Status int
	Text   string
}

func (r *Refusal) Error() string {
	if r.Text == "" {
		return fmt.Sprintf("the hub returned status %d", r.Status)
	}
	return r.Text
}

// Renewal asks for new credentials. The host proves with its key that it is the one that joined. Each renewal has a higher number than the one
// before. If a copy of the host's disk renews too, one of the two comes with a number that was used, and the hub locks both.
type Renewal struct {
	Host      string    `json:"host"`
	Number    int64     `json:"number"`
	At        time.Time `json:"at"`
	Signature string    `json:"signature"`
}

// Signed returns what the host signs.
func (r *Renewal) Signed() []byte {
	return []byte("gyrum-renewal " + r.Host + " " + strconv.FormatInt(r.Number, 10) + " " + r.At.UTC().Format(time.RFC3339))
}

// renewal renews the credentials if half of their time is over. It returns the time until it should be called again.
func (m *Member) renewal(ctx context.Context, link Link) time.Duration {
	half := m.RenewedAt.Add(m.Until.Sub(m.RenewedAt) / 2)
	if wait := time.Until(half); wait > 0 && time.Now().After(m.RenewedAt) { // otherwise the clock was wrong then
		return min(wait, time.Hour) // the clock may be set
	}
	if err := m.renew(ctx, link); err != nil {
		m.report(fmt.Errorf("new credentials: %w", err))
		return renewAgain
	}
	return time.Hour
}

func (m *Member) renew(ctx context.Context, link Link) error {
	err := Renew(ctx, link, &m.Membership, func(next invite.Membership) error { return state.Membership.Write(state.OS, string(m.folder), next) })
	if err != nil {
		return err
	}
	return m.login(ctx, link)
}

// Renew gets new credentials for a host. write stores the membership.
func Renew(ctx context.Context, link Requester, m *invite.Membership, write func(invite.Membership) error) error {
	key, err := nkeys.FromSeed([]byte(m.Seed))
	if err != nil {
		return err
	}
	// The number counts even if the answer is lost. So it is on the disk before the hub sees it.
	m.Renewal++
	if err := write(*m); err != nil {
		return err
	}
	r := Renewal{Host: m.Host, Number: m.Renewal, At: time.Now().UTC().Truncate(time.Second)}
	signed, err := key.Sign(r.Signed())
	if err != nil {
		return err
	}
	r.Signature = base64.StdEncoding.EncodeToString(signed)
	var reply invite.Reply
	if err := Call(ctx, link, pipe.HTTP{Hub: m.Hub, Method: pipe.Post, Path: "/renew"}, r, &reply); err != nil {
		return err
	}
	m.Credentials, m.Until, m.RenewedAt = reply.Credentials, reply.Until, time.Now().UTC()
	if len(reply.URLs) > 0 {
		m.URLs, m.MessagesPin = reply.URLs, reply.MessagesPin
	}
	return write(*m)
}
