package member

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/internal/record/state"
)

const (
	// firstPoll and lastPoll limit the time between two reads without news. NATS delivers news at most once, and loses it mostly just after
	// a reconnect, while a cluster is still forming. So the time starts short and grows.
	firstPoll, lastPoll = 5 * time.Second, 10 * time.Minute
	// firstLookup and lastLookup limit the time until a disconnected host asks the hub where NATS is.
	firstLookup, lastLookup = 5 * time.Second, time.Minute
)

// errMoved ends a session whose NATS address has changed.
var errMoved = errors.New("NATS has moved")

// backoff yields growing delays, with jitter so that hosts do not act together.
type backoff struct{ first, last, current time.Duration }

func (b *backoff) next() time.Duration {
	b.current = min(max(2*b.current, b.first), b.last)
	return b.current/2 + rand.N(b.current/2)
}

func (b *backoff) reset() { b.current = 0 }

// timedLink limits the time of each request. A request that was sent to a dying server is never answered.
type timedLink struct{ Link }

func (l timedLink) Request(ctx context.Context, m pipe.Message) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*acknowledge)
	defer cancel()
	return l.Link.Request(ctx, m)
}

// Run talks to the hub until the context ends.
func (m *Member) Run(ctx context.Context) {
	var watching sync.WaitGroup
	defer watching.Wait()
	watching.Go(func() { m.watch(ctx) })
	for ctx.Err() == nil {
		err := m.session(ctx)
		if errors.Is(err, errMoved) {
			m.Log("the hub: NATS has moved to " + strings.Join(m.URLs, ","))
			continue
		}
		if err != nil && ctx.Err() == nil {
			m.report(err)
		}
		select {
		case <-ctx.Done():
		case <-time.After(reconnect):
		}
	}
}

// session uses one connection to gyrum-link.
func (m *Member) session(ctx context.Context) error {
	open, stop := context.WithCancel(ctx)
	defer stop()
	link, err := m.Open(ctx, func(e pipe.Event) {
		if open.Err() == nil { // the end of this link must not count for the next one
			m.event(e)
		}
	})
	if err != nil {
		return err
	}
	link = timedLink{link}
	defer func() { stop(); link.Close() }()
	m.connected.Store(false)
	if err := m.login(ctx, link); err != nil {
		return err
	}
	go m.live(open, link)
	send, decide, renew := time.NewTimer(0), time.NewTimer(time.Hour), time.NewTimer(0)
	polls, rereads, lookups := backoff{first: firstPoll, last: lastPoll}, backoff{first: firstRetry, last: readAgain}, backoff{first: firstLookup, last: lastLookup}
	read, lookup := time.NewTimer(lastPoll), time.NewTimer(lookups.next())
	for endpoint := (message.Endpoint{URLs: m.URLs, Pin: m.MessagesPin}); uses(&m.Membership, endpoint); {
		select {
		case <-ctx.Done():
			return nil
		case <-m.wake:
			m.mu.Lock()
			n := m.news
			m.news = news{}
			m.mu.Unlock()
			if n.connection != nil {
				connected := n.connection.Connected
				if m.connected.Swap(connected) && !connected {
					lookups.reset()
					lookup.Reset(lookups.next())
				}
				if !connected {
					m.report(errors.New(n.connection.Why))
				} else {
					m.recovered()
					polls.reset()
				}
				n.read, n.reported, n.beat = n.read || connected, n.reported || connected, n.beat || connected
			}
			for _, c := range n.checks {
				if strings.HasPrefix(string(c.Body), message.PlanPatch) {
					m.previewPatch(ctx, link, c)
					continue
				}
				if string(c.Body) != message.FromHub {
					m.previewUndo(ctx, link, c)
					continue
				}
				m.please("the hub requested it")
				if c.Reply != "" {
					_ = link.Send(ctx, pipe.Message{Subject: c.Reply, Body: []byte(`{"accepted":true}`)})
				}
			}
			if n.read && m.connected.Load() {
				if err := m.follow(ctx, link); err != nil { // the hub says nothing again
					m.report(err)
					read.Reset(rereads.next())
				} else {
					rereads.reset()
					wait := polls.next()
					if m.converging {
						wait = min(wait, soon)
					}
					read.Reset(wait)
					m.recovered()
				}
				decide.Reset(0)
			}
			if n.reported || n.read && m.retry > 0 { // the hub sends news when its storage works again
				send.Reset(0)
			}
			if n.beat {
				m.beat(ctx, link)
			}
		case <-send.C:
			if more, err := m.publish(ctx, link); err != nil {
				m.retry = min(max(2*m.retry, firstRetry), lastRetry)
				send.Reset(rand.N(m.retry))
			} else if m.retry = 0; more {
				send.Reset(0)
			}
		case <-decide.C:
			if again := m.decide(ctx, link); again > 0 {
				decide.Reset(again)
			}
		case <-renew.C:
			renew.Reset(m.renewal(ctx, link))
		case <-read.C:
			m.happened(func(n *news) { n.read = true })
		case <-lookup.C:
			if m.connected.Load() {
				continue
			}
			if err := errors.Join(m.login(ctx, link), m.locate(ctx, link)); err != nil { // a second login fails only if gyrum-link has ended
				return err
			}
			lookup.Reset(lookups.next())
		}
	}
	return errMoved
}

func (m *Member) login(ctx context.Context, link Link) error {
	return link.Login(ctx, pipe.Login{Hub: m.Hub, Host: m.Host, URLs: m.URLs, Pin: m.MessagesPin, Credentials: m.Credentials, Seed: m.Seed, Subjects: message.Subscriptions(m.Host)})
}

// locate asks the hub over HTTPS where NATS is, and stores a new answer.
func (m *Member) locate(ctx context.Context, link Link) error {
	ctx, cancel := context.WithTimeout(ctx, acknowledge)
	defer cancel()
	var e message.Endpoint
	if Call(ctx, link, pipe.HTTP{Hub: m.Hub, Method: pipe.Get, Path: message.EndpointPath}, nil, &e) != nil || len(e.URLs) == 0 || uses(&m.Membership, e) {
		return nil // the outage is reported already
	}
	m.URLs, m.MessagesPin = e.URLs, e.Pin
	return state.Membership.Write(state.OS, string(m.folder), m.Membership)
}

func uses(m *invite.Membership, e message.Endpoint) bool {
	return slices.Equal(m.URLs, e.URLs) && m.MessagesPin == e.Pin
}
