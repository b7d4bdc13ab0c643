package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// poll is how often a follower compares its position with the leader's.
const poll = 2 * time.Second

// follower passes on the messages of a stream in order, each at most once. Most come from a consumer. But a consumer lives on one
// server, which may lag or die, so catchUp reads from the leader what the consumer has not delivered.
type follower struct {
	stream, subject string
	do              func(Stored)
	// mu serializes the calls of do. position is the sequence of the last message for which it has returned.
	mu       sync.Mutex
	position atomic.Uint64
}

func (f *follower) deliver(m Stored) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if m.Sequence > f.position.Load() {
		f.do(m)
		f.position.Store(m.Sequence)
	}
}

// catchUp returns when a follower has every message that was acknowledged before the call.
func (s *Store) catchUp(ctx context.Context, f *follower) error {
	before := f.position.Load()
	found, err := s.stream(ctx, f.stream)
	if err == nil && found.CachedInfo().State.LastSeq < before { // a replica can apply a write a moment before its leader
		time.Sleep(poll)
		found, err = s.stream(ctx, f.stream)
	}
	if err != nil {
		return err
	}
	last := found.CachedInfo().State.LastSeq
	if last < before {
		return fmt.Errorf("stream %s lacks messages that this hub has read; if it was restored, restart the hub", f.stream)
	}
	for f.position.Load() < last {
		m, err := s.read(ctx, f.stream, query{Sequence: f.position.Load() + 1, NextOf: f.subject})
		if errors.Is(err, ErrNone) { // the rest was purged or has expired
			break
		}
		if err != nil {
			return err
		}
		f.deliver(m)
	}
	return nil
}

// Sync returns when the callbacks of Follow and Watch have seen every write that was acknowledged before the call.
func (s *Store) Sync(ctx context.Context) error {
	s.mu.Lock()
	followers := s.followers
	s.mu.Unlock()
	for _, f := range followers {
		if err := s.catchUp(ctx, f); err != nil {
			return err
		}
	}
	return nil
}

// Follow calls do with the newest message of each subject of a stream, then with each new one. known is called once after those that are
// there now.
func (s *Store) Follow(ctx context.Context, stream, subject string, do func(Stored), known func()) error {
	consumer, err := retry(ctx, s, stream, func(ctx context.Context) (jetstream.Consumer, error) {
		return s.js.OrderedConsumer(ctx, stream, jetstream.OrderedConsumerConfig{FilterSubjects: []string{subject}, DeliverPolicy: jetstream.DeliverLastPerSubjectPolicy})
	})
	if err != nil {
		return err
	}
	f, drained := &follower{stream: stream, subject: subject, do: do}, make(chan struct{}, 1)
	drain := sync.OnceFunc(func() { drained <- struct{}{} })
	if consumer.CachedInfo().NumPending == 0 {
		drain()
	}
	running, err := consumer.Consume(func(m jetstream.Msg) {
		if about, err := m.Metadata(); err == nil {
			f.deliver(Stored{Subject: m.Subject(), Header: m.Headers(), Body: m.Data(), Sequence: about.Sequence.Stream, At: about.Timestamp})
			if about.NumPending == 0 {
				drain()
			}
		}
	})
	if err != nil {
		return err
	}
	s.mu.Lock()
	s.followers = append(s.followers, f)
	s.mu.Unlock()
	known = sync.OnceFunc(known)
	go func() {
		defer running.Stop()
		for !s.conn.IsClosed() {
			select {
			case <-ctx.Done():
				return
			case <-drained:
			case <-time.After(poll):
			}
			if s.catchUp(ctx, f) == nil { // Sync reports the errors
				known()
			}
		}
	}()
	return nil
}

// Change is a new value. Value is nil if it was removed.
type Change struct {
	Key      string
	Value    []byte
	Revision uint64
}

func changeOf(bucket string, m Stored) Change {
	c := Change{Key: keyOf(bucket, strings.TrimPrefix(m.Subject, subjectOf(bucket, ""))), Revision: m.Sequence}
	if !m.deleted() {
		c.Value = m.Body
	}
	return c
}

// Watch calls do with all values of a bucket, then with each change. known is called once after the values that are there now.
func (s *Store) Watch(ctx context.Context, bucket string, do func(Change), known func()) error {
	return s.Follow(ctx, streamOf(bucket), subjectOf(bucket, ">"), func(m Stored) { do(changeOf(bucket, m)) }, known)
}

// Keys returns the sorted keys of a bucket.
func (s *Store) Keys(ctx context.Context, bucket string) ([]string, error) {
	exists := map[string]bool{}
	f := &follower{stream: streamOf(bucket), subject: subjectOf(bucket, ">"), do: func(m Stored) { exists[changeOf(bucket, m).Key] = !m.deleted() }}
	// Any replica can list most keys without their values. The leader adds the rest, or all if that fails.
	listing, cancel := context.WithTimeout(ctx, firstTimeout)
	defer cancel()
	if w, err := s.buckets[bucket].WatchAll(listing, jetstream.MetaOnly()); err == nil {
		for e := range w.Updates() {
			if e == nil {
				break
			}
			exists[keyOf(bucket, e.Key())] = e.Operation() == jetstream.KeyValuePut
			f.position.Store(e.Revision())
		}
	}
	cancel() // stops the watcher
	if err := s.catchUp(ctx, f); err != nil {
		return nil, err
	}
	maps.DeleteFunc(exists, func(_ string, there bool) bool { return !there })
	return slices.Sorted(maps.Keys(exists)), nil
}
