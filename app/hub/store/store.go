// Package store keeps what a hub has to remember in NATS JetStream. Package message has the names. Two hubs can share one store:
//
//	s, err := store.Open(ctx, conn, store.Limits{Disk: 10 << 30, Copies: 1})
//	err = s.Put(ctx, message.Hosts, "web-1", record)
//	err = s.Update(ctx, message.Approvals, id, record, revision) // fails if somebody else was faster
package store

import (
	"context"
	"encoding/json"
	"errors"
	"regexp"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

const (
	// kept is how many reports of a host the hub keeps. A host reports what has changed, and at least once a day.
	kept = 200
	// remembered is how long a report that arrives twice counts once.
	remembered = 10 * time.Minute
	// eventsKept is how long events are kept.
	eventsKept = 2 * 365 * 24 * time.Hour
)

// Store is a connection to what is stored.
type Store struct {
	conn    *nats.Conn
	js      jetstream.JetStream
	buckets map[string]jetstream.KeyValue
	// sizes has the limit of each stream in bytes, and copies is how many replicas each should have.
	sizes     map[string]int64
	copies    int
	clustered bool
	opened    time.Time
	outage    atomic.Pointer[error]
	mu        sync.Mutex // guards followers
	followers []*follower
}

// streamOf and subjectOf return the names that JetStream uses for a bucket and its keys.
func streamOf(bucket string) string       { return "KV_" + bucket }
func subjectOf(bucket, key string) string { return "$KV." + bucket + "." + storedKey(bucket, key) }

// storedKey returns a key as the bucket has it.
func storedKey(bucket, key string) string {
	if bucket == message.Desired { // hosts read their own key by its subject
		return message.Token(key)
	}
	return key
}

// keyOf is the inverse of storedKey.
func keyOf(bucket, stored string) string {
	if bucket == message.Desired {
		return message.HostOf(stored)
	}
	return stored
}

// validKey matches the keys that a bucket can have. Keys come from requests, and a wildcard would match the values of others.
var validKey = regexp.MustCompile(`^[-/_=a-zA-Z0-9]+(\.[-/_=a-zA-Z0-9]+)*$`)

// ErrNone is the error for a key without a value.
var ErrNone = errors.New("there is nothing with this name")

// ErrChanged is the error for a value that somebody else has changed in the meantime.
var ErrChanged = errors.New("it was modified concurrently")

// Get reads the last acknowledged value into v and returns its revision.
func (s *Store) Get(ctx context.Context, bucket, key string, v any) (revision uint64, err error) {
	m, err := s.entry(ctx, bucket, key)
	if err != nil {
		return 0, err
	}
	if m.deleted() {
		return 0, ErrNone
	}
	return m.Sequence, decode(m.Body, v)
}

// entry returns the newest message of a key, which may mark its deletion.
func (s *Store) entry(ctx context.Context, bucket, key string) (Stored, error) {
	if !validKey.MatchString(key) {
		return Stored{}, ErrNone
	}
	return s.Last(ctx, streamOf(bucket), subjectOf(bucket, key))
}

// Peek reads a value from any replica. It is cheaper than Get and needs no quorum, but can miss recent writes.
func (s *Store) Peek(ctx context.Context, bucket, key string, v any) error {
	ctx, cancel := context.WithTimeout(ctx, firstTimeout)
	defer cancel()
	e, err := s.buckets[bucket].Get(ctx, storedKey(bucket, key))
	if err != nil {
		return err
	}
	return decode(e.Value(), v)
}

func decode(value []byte, v any) error {
	if raw, is := v.(*[]byte); is {
		*raw = value
		return nil
	}
	return json.Unmarshal(value, v)
}

func encode(v any) ([]byte, error) {
	if raw, is := v.([]byte); is {
		return raw, nil
	}
	return json.Marshal(v)
}

// Put replaces a value.
func (s *Store) Put(ctx context.Context, bucket, key string, v any) error {
	return s.put(ctx, bucket, key, v)
}

func (s *Store) put(ctx context.Context, bucket, key string, v any, options ...jetstream.PublishOpt) error {
	if !validKey.MatchString(key) {
		return jetstream.ErrInvalidKey
	}
	raw, err := encode(v)
	if err != nil {
		return err
	}
	return s.write(ctx, streamOf(bucket), subjectOf(bucket, key), raw, options...)
}

// Update replaces a value if it still has this revision, which is 0 for a new one.
func (s *Store) Update(ctx context.Context, bucket, key string, v any, revision uint64) error {
	if revision == 0 {
		m, err := s.entry(ctx, bucket, key)
		if err != nil && !errors.Is(err, ErrNone) {
			return err
		}
		if m.deleted() {
			revision = m.Sequence
		}
	}
	err := s.put(ctx, bucket, key, v, jetstream.WithExpectLastSequencePerSubject(revision))
	if conflicts(err) {
		return ErrChanged
	}
	return err
}

// Delete removes a value. There may be none.
func (s *Store) Delete(ctx context.Context, bucket, key string) error {
	_, err := retry(ctx, s, streamOf(bucket), func(ctx context.Context) (any, error) {
		return nil, s.buckets[bucket].Purge(ctx, storedKey(bucket, key))
	})
	return err
}

// Stored is a message of a stream.
type Stored struct {
	Subject  string
	Header   nats.Header
	Body     []byte
	Sequence uint64
	At       time.Time
	// Last reports whether no further message was there when this one was sent.
	Last bool
}

// deleted reports whether a message of a bucket marks the deletion of its key.
func (m Stored) deleted() bool { return m.Header.Get("KV-Operation") != "" }

// History returns the messages of a subject that are still there, the newest last.
func (s *Store) History(ctx context.Context, stream, subject string, headersOnly bool) ([]Stored, error) {
	found, err := s.stream(ctx, stream)
	if err != nil {
		return nil, err
	}
	info, err := found.Info(ctx, jetstream.WithSubjectFilter(subject))
	if err != nil || info.State.Subjects[subject] == 0 {
		return nil, err
	}
	return s.fetch(ctx, stream, int(info.State.Subjects[subject]), jetstream.ConsumerConfig{FilterSubject: subject, HeadersOnly: headersOnly})
}

// Recent returns the last messages of a stream, the newest last.
func (s *Store) Recent(ctx context.Context, stream string, most int) ([]Stored, error) {
	found, err := s.stream(ctx, stream)
	if err != nil {
		return nil, err
	}
	info, err := found.Info(ctx)
	if err != nil || info.State.Msgs == 0 {
		return nil, err
	}
	from := info.State.FirstSeq
	if last := info.State.LastSeq; last >= from+uint64(most) {
		from = last - uint64(most) + 1
	}
	return s.fetch(ctx, stream, int(info.State.LastSeq-from+1), jetstream.ConsumerConfig{DeliverPolicy: jetstream.DeliverByStartSequencePolicy, OptStartSeq: from})
}

// fetch returns the next messages of a consumer, and at most so many.
func (s *Store) fetch(ctx context.Context, stream string, most int, c jetstream.ConsumerConfig) ([]Stored, error) {
	c.AckPolicy, c.MemoryStorage, c.Replicas, c.InactiveThreshold = jetstream.AckNonePolicy, true, 1, time.Minute
	consumer, err := retry(ctx, s, stream, func(ctx context.Context) (jetstream.Consumer, error) { return s.js.CreateConsumer(ctx, stream, c) })
	if err != nil {
		return nil, err
	}
	defer func() { _ = s.js.DeleteConsumer(context.WithoutCancel(ctx), stream, consumer.CachedInfo().Name) }() // a stream can have only so many
	batch, err := consumer.Fetch(most, jetstream.FetchMaxWait(5*time.Second))
	if err != nil {
		return nil, err
	}
	var all []Stored
	for m := range batch.Messages() {
		if about, err := m.Metadata(); err == nil {
			all = append(all, Stored{m.Subject(), m.Headers(), m.Data(), about.Sequence.Stream, about.Timestamp, about.NumPending == 0})
		}
		if len(all) > 0 && all[len(all)-1].Last {
			break
		}
	}
	return all, batch.Error()
}

// Last returns the newest message of a subject.
func (s *Store) Last(ctx context.Context, stream, subject string) (Stored, error) {
	return s.read(ctx, stream, query{LastOf: subject})
}

// Message returns one message of a stream.
func (s *Store) Message(ctx context.Context, stream string, sequence uint64) (Stored, error) {
	return s.read(ctx, stream, query{Sequence: sequence})
}

// Forget removes what a host has sent.
func (s *Store) Forget(ctx context.Context, host string) error {
	for stream, prefix := range map[string]string{message.Reports: message.ReportPrefix, message.Tapes: message.TapePrefix} {
		found, err := s.stream(ctx, stream)
		if err == nil {
			err = found.Purge(ctx, jetstream.WithPurgeSubject(prefix+message.Token(host)))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Record stores an event, which may be about several hosts.
func (s *Store) Record(ctx context.Context, e view.Event, hosts ...string) error {
	e.At = time.Now().UTC()
	raw, err := json.Marshal(Event{e, hosts})
	if err == nil {
		err = s.write(ctx, message.Events, message.EventPrefix+e.Kind, raw)
	}
	return err
}

// ProbeHost is the name under which Probe reports. No host can have it.
const ProbeHost = "-"

// Probe returns an error if a report could not be stored now.
func (s *Store) Probe(ctx context.Context) error {
	err := s.write(ctx, message.Reports, message.ReportPrefix+ProbeHost, nil)
	if err == nil {
		s.outage.Store(nil)
	}
	return err
}

// Stats says how much is stored.
type Stats struct {
	Bytes, Limit uint64
	// Reports is the sequence of the newest report.
	Reports uint64
}

// Stats returns how much is stored.
func (s *Store) Stats(ctx context.Context) (Stats, error) {
	info, err := s.js.AccountInfo(ctx)
	if err != nil {
		return Stats{}, err
	}
	reports, err := s.stream(ctx, message.Reports)
	if err != nil {
		return Stats{}, err
	}
	return Stats{Bytes: info.Store, Limit: uint64(max(0, info.Limits.MaxStore)), Reports: reports.CachedInfo().State.LastSeq}, nil
}
