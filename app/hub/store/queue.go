package store

import (
	"context"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

// Event is a stored event. Hosts has all hosts that it is about, even if its text names only some.
type Event struct {
	view.Event
	Hosts []string `json:"hosts,omitempty"`
}

// EventQueue returns a durable queue of the events since its creation. Hubs share it: one of them holds the oldest unacknowledged event,
// for at most the lease.
func (s *Store) EventQueue(ctx context.Context, name string, lease time.Duration) (jetstream.Consumer, error) {
	return retry(ctx, s, message.Events, func(ctx context.Context) (jetstream.Consumer, error) {
		return s.js.CreateOrUpdateConsumer(ctx, message.Events, jetstream.ConsumerConfig{Durable: name, DeliverPolicy: jetstream.DeliverNewPolicy,
			AckPolicy: jetstream.AckExplicitPolicy, AckWait: lease, MaxAckPending: 1})
	})
}

// Retrying reports whether the oldest event of a queue has been handed out more than once, or waits longer than its lease for that.
func (s *Store) Retrying(ctx context.Context, queue string) (bool, error) {
	c, err := s.js.Consumer(ctx, message.Events, queue)
	if err != nil {
		return false, err
	}
	info := c.CachedInfo()
	last := info.Delivered.Last
	return info.NumRedelivered > 0 || info.NumAckPending > 0 && last != nil && time.Since(*last) > info.Config.AckWait, nil
}
