package remote

import (
	"context"
	"errors"
	"time"
)

// ExitAgain is the exit code with which a server asks start.sh for another one on the same connection. Each request needs its own
// process, because a check gives up its privileges for good.
const ExitAgain = 75

// ErrAgain is returned by Server.Serve if the controller keeps the connection. The program must then exit with ExitAgain.
var ErrAgain = errors.New("the connection serves another request")

// maxHeld limits the connections that stay open before a host's change begins. Each costs the controller one ssh process.
const maxHeld = 256

// session is a login on which the program runs.
type session struct {
	*login
	program *program
	// greeting is the hello of the server that waits for the next order, if it has been read.
	greeting *hello
	// answeredAt is when the host last answered a call.
	answeredAt time.Time
}

// justAnswered is the age up to which an answer shows as much as a ping would. It saves a round trip when nobody is asked to confirm a plan.
const justAnswered = 20 * time.Millisecond

// awaitGreeting returns the hello of the server that takes the next order.
func (s *session) awaitGreeting() (*hello, error) {
	for s.greeting == nil { // the last heartbeats of the previous request come first
		m, err := s.receive()
		if err != nil {
			return nil, err
		}
		s.greeting = m.Hello
	}
	return s.greeting, nil
}

// open returns the host's open session if that still answers, and otherwise a new one.
func (c *Client) open(ctx context.Context, t *Target) (*session, error) {
	if s := t.take(c); s != nil {
		s.bind(ctx)
		if time.Since(s.answeredAt) < justAnswered {
			return s, nil
		}
		if _, err := c.exchange(s, t, Request{Kind: Ping, Keep: true}); err == nil {
			return s, nil
		}
		s.close()
	}
	if err := context.Cause(ctx); err != nil {
		return nil, err
	}
	t.Progress("connecting")
	return c.startSession(ctx, t)
}

// take removes the open session from a target and returns it. It returns nil if there is none.
func (t *Target) take(c *Client) *session {
	s := t.held
	if s != nil {
		t.held = nil
		c.held.Add(-1)
	}
	return s
}

// hold keeps a session open for the target's next call. s may be nil.
func (t *Target) hold(c *Client, s *session) {
	if s != nil {
		s.unbind()
		t.held = s
		c.held.Add(1)
	}
}

// Release closes the connection that Request.Keep has left open, if there is one.
func (c *Client) Release(t *Target) {
	if s := t.take(c); s != nil {
		s.close()
	}
}

// Connected reports whether a connection was left open. It may have died since.
func (t *Target) Connected() bool { return t.held != nil }
