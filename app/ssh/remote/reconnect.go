package remote

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// quietTime is how long a controller leaves a host alone so that a rate limit ends. ufw limit counts the attempts of the last 30
// seconds, also those that it has rejected.
const quietTime = 31 * time.Second

// quickPauses are those between the first attempts, which bridge a restart of sshd. They are few, because fail2ban bans after five failures.
var quickPauses = []time.Duration{time.Second, 3 * time.Second}

// Reconnect is Call through a new connection that shares nothing with an earlier one. It replaces the open connection only if it succeeds.
// While the host does not answer, it tries again for the given time, and at least once after a rate limit has passed. A refused login is
// not repeated.
func (c *Client) Reconnect(ctx context.Context, t *Target, r Request, within time.Duration) (*Reply, error) {
	first := t.take(c)
	reply, err := retry(ctx, within, r.Kind, t.Progress, func() (*Reply, error) { return c.tryPorts(ctx, t, r) })
	if err != nil {
		t.hold(c, first)
	} else if first != nil {
		go first.close() // it has nothing left to deliver, and waiting would cost a round trip
	}
	return reply, err
}

func retry(ctx context.Context, within time.Duration, kind Kind, progress func(string),
	attempt func() (*Reply, error)) (*Reply, error) {
	began, wasQuiet := time.Now(), false
	for i := 0; ; i++ {
		reply, err := attempt()
		// A job may have rebooted the host, and pam_nologin refuses accounts until it is up.
		mayPass := Unanswered(err) || kind == Await && FailureOf(err) == AccountRefused
		if !mayPass || (wasQuiet && time.Since(began) >= within) {
			return reply, err
		}
		var interrupted error
		if i < len(quickPauses) && time.Since(began) < 10*time.Second {
			interrupted = Sleep(ctx, quickPauses[i])
		} else {
			wasQuiet = true
			interrupted = awaitQuiet(ctx, progress)
		}
		if interrupted != nil {
			return nil, err
		}
	}
}

func awaitQuiet(ctx context.Context, progress func(string)) error {
	progress(fmt.Sprintf("the login failed; waiting %s, in case the host limits their rate", quietTime))
	defer progress("")
	return Sleep(ctx, quietTime)
}

// tryPorts makes one attempt on each port to which sshd may have moved, and then one on the usual port.
func (c *Client) tryPorts(ctx context.Context, t *Target, r Request) (reply *Reply, err error) {
	t.NewConnection, t.singleAttempt = true, true
	defer func() { t.singleAttempt = false }()
	for _, port := range append(slices.Clone(t.newPorts), 0) {
		t.NewPort = port
		reply, err = c.Call(ctx, t, r)
		if !Unanswered(err) {
			break
		}
	}
	return reply, err
}

// connectPastRateLimit is connect with a second attempt if the first may have met a rate limit.
func (c *Client) connectPastRateLimit(ctx context.Context, t *Target) (l *login, platform string, err error) {
	l, platform, err = c.connect(ctx, t)
	if t.mayBeRateLimited(err) && awaitQuiet(ctx, t.Progress) == nil {
		return c.connect(ctx, t)
	}
	return l, platform, err
}

// mayBeRateLimited reports whether a login failed as it does beyond the limit of a firewall that the host is known to have.
func (t *Target) mayBeRateLimited(err error) bool {
	return t.RateLimited && !t.singleAttempt && FailureOf(err) == PortClosed
}
