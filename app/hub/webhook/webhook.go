// Package webhook posts the events that need attention to a URL, in order and at least once.
package webhook

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/view"
)

const (
	queueName = "webhook"
	// timeout limits a request. After lease, another hub takes over the event of one that has died.
	timeout, lease = 10 * time.Second, 30 * time.Second
	// maxDelay limits the time between two attempts, and maxAge the time for all of them.
	maxDelay, maxAge = time.Minute, 24 * time.Hour
	// maxRetryAfter limits the delay that a receiver can ask for.
	maxRetryAfter = time.Hour
	// maxRejections limits the attempts for an event that the receiver calls malformed, because it holds up all later ones.
	maxRejections = 5
)

// Config is the webhook section of the hub's configuration.
type Config struct {
	URL        string   `yaml:"url" doc:"Required. The URL that receives each event as a JSON POST."`
	SecretFile string   `yaml:"secret_file" doc:"File with the key for the HMAC in the Gyrum-Signature header. Without it, requests are unsigned."`
	Events     []string `yaml:"events" doc:"The kinds to send: host-silent, host-back, host-error, host-degraded, host-recovered, rollout-done, rollout-failed, approval-waiting. Default: all."`
}

// Sender delivers events. Each hub of a cluster runs one.
type Sender struct {
	Config
	// Secret is the content of SecretFile, and Hub the public URL for links.
	Secret, Hub string
	Store       *store.Store
	Fleet       *fleet.Fleet
	Log         func(string)
	queue       jetstream.Consumer
}

// Open starts to queue events, unless a hub already has.
func (s *Sender) Open(ctx context.Context) error {
	queue, err := s.Store.EventQueue(ctx, queueName, lease)
	if err == nil {
		s.queue = queue
	}
	return err
}

// Run delivers events until ctx ends. Open must have succeeded.
func (s *Sender) Run(ctx context.Context) {
	for ctx.Err() == nil {
		m, err := s.queue.Next(jetstream.FetchMaxWait(timeout))
		if err == nil {
			err = s.handle(ctx, m)
		}
		if err != nil && !errors.Is(err, nats.ErrTimeout) {
			time.Sleep(time.Second)
			_ = s.Open(ctx) // the queue may be gone; Health reports what does not pass
		}
	}
}

// handle makes one attempt to deliver an event. It returns only errors of the store.
func (s *Sender) handle(ctx context.Context, m jetstream.Msg) error {
	about, err := m.Metadata()
	if err != nil {
		return err
	}
	e, err := s.describe(ctx, m.Data())
	if err != nil {
		return err
	}
	if e == nil {
		return m.Ack()
	}
	if time.Since(about.Timestamp) > maxAge {
		s.Log(fmt.Sprintf("webhook: dropped event %s (%s), which is more than a day old", e.ID, e.Kind))
		return m.Ack()
	}
	status, wait, err := s.post(ctx, e)
	if err == nil {
		return m.Ack()
	}
	if about.NumDelivered >= maxRejections && slices.Contains([]int{http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity}, status) {
		s.Log(fmt.Sprintf("webhook: dropped event %s (%s): %v", e.ID, e.Kind, err))
		return m.Ack()
	}
	if wait > 0 {
		wait += time.Second // NATS stores the time of a retry in whole seconds, so a restart would shorten the wait
	}
	delay := max(wait, min(time.Second<<min(about.NumDelivered-1, 10), maxDelay))
	s.Log(fmt.Sprintf("webhook: event %s (%s): %v; retrying in %s", e.ID, e.Kind, err, delay))
	return m.NakWithDelay(delay)
}

// client follows no redirect, which would turn the POST into a GET that seems to succeed.
var client = &http.Client{Timeout: timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}

// retryAfter returns the delay that a response asks for, in seconds or as a date (RFC 9110, section 10.2.3), or 0.
func retryAfter(h http.Header, now time.Time) time.Duration {
	if seconds, err := strconv.ParseUint(h.Get("Retry-After"), 10, 32); err == nil || errors.Is(err, strconv.ErrRange) {
		return min(time.Duration(seconds)*time.Second, maxRetryAfter)
	}
	at, err := http.ParseTime(h.Get("Retry-After"))
	if err != nil {
		return 0
	}
	if sent, err := http.ParseTime(h.Get("Date")); err == nil { // the receiver's clock may differ
		now = sent
	}
	return min(max(at.Sub(now), 0), maxRetryAfter)
}

func (s *Sender) post(ctx context.Context, e *Event) (status int, wait time.Duration, err error) {
	body, err := json.Marshal(e)
	if err != nil {
		return 0, 0, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, s.URL, bytes.NewReader(body))
	if err != nil {
		return 0, 0, err
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Gyrum-Event-Id", e.ID)
	if s.Secret != "" {
		mac := hmac.New(sha256.New, []byte(s.Secret))
		mac.Write(body)
		r.Header.Set("Gyrum-Signature", fmt.Sprintf("sha256=%x", mac.Sum(nil)))
	}
	answer, err := client.Do(r)
	if err != nil {
		if failed, is := errors.AsType[*url.Error](err); is { // the URL is often a secret
			err = failed.Err
		}
		return 0, 0, err
	}
	defer answer.Body.Close()
	if answer.StatusCode/100 != 2 {
		err = fmt.Errorf("the receiver answers with status %d", answer.StatusCode)
	}
	return answer.StatusCode, retryAfter(answer.Header, time.Now()), err
}

// Health returns a check that fails while any hub retries an event.
func (s *Sender) Health(ctx context.Context) view.Health {
	check := view.Health{Name: "Webhook"}
	switch retrying, err := s.Store.Retrying(ctx, queueName); {
	case err != nil:
		check.Text = "the webhook's queue cannot be read: " + err.Error()
	case retrying:
		check.Text = "webhook deliveries are failing; the hub's log has the cause"
	default:
		check.Good, check.Text = true, "no delivery is being retried"
	}
	return check
}
