package store

import (
	"context"
	"errors"

	"github.com/nats-io/nats.go/jetstream"

	"gyrum.ai/app/protocol/message"
)

// eventsAtOnce is how many events EventsAfter returns at most.
const eventsAtOnce = 1000

// EventsAfter returns the next events of some kinds after a sequence, the newest last. It returns
// none if there are no more.
func (s *Store) EventsAfter(ctx context.Context, sequence uint64, kinds ...string) ([]Stored, error) {
	config := jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: sequence + 1}
	hasMore := false
	for _, kind := range kinds {
		last, err := s.Last(ctx, message.Events, message.EventPrefix+kind)
		if err != nil && !errors.Is(err, ErrNone) {
			return nil, err
		}
		hasMore = hasMore || last.Sequence > sequence
		config.FilterSubjects = append(config.FilterSubjects, message.EventPrefix+kind)
	}

	if !hasMore { // a consumer would wait for the next one
		return nil, nil
	}
	return s.fetch(ctx, message.Events, eventsAtOnce, config)
}
