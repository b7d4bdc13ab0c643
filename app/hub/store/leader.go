package store

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	// failover is how long a request waits for a leader. A NATS election starts after 4 to 9 seconds.
	failover = 15 * time.Second
	// firstTimeout limits the first attempt, because nobody answers a request to a leader that has died. Each timeout adds a second.
	firstTimeout = 2 * time.Second
	retryPause   = 100 * time.Millisecond
)

// JetStream error codes that nats.go does not name.
const (
	codeNoPeers        jetstream.ErrorCode = 10005
	codeNoLeader       jetstream.ErrorCode = 10008
	codeNoStorage      jetstream.ErrorCode = 10047
	codeStreamOffline  jetstream.ErrorCode = 10118
	codeWriteInProcess jetstream.ErrorCode = 10158
)

// ErrUnavailable is the error for a request that NATS did not answer in time. A write that fails with it may still take effect.
var ErrUnavailable = errors.New("the hub's storage is unavailable")

var errNoLeader = errors.New("the stream has no leader")

func hasCode(err error, codes ...jetstream.ErrorCode) bool {
	refused, is := errors.AsType[*jetstream.APIError](err)
	return is && slices.Contains(codes, refused.ErrorCode)
}

// conflicts reports whether a write has found another revision than it expected.
func conflicts(err error) bool {
	return hasCode(err, jetstream.JSErrCodeStreamWrongLastSequence, jetstream.JSErrCodeStreamWrongLastSequenceConstant)
}

// transient reports whether an election or a reconnect can cure an error.
func transient(err error) bool {
	causes := []error{errNoLeader, context.DeadlineExceeded, nats.ErrTimeout, nats.ErrNoResponders, nats.ErrReconnectBufExceeded, jetstream.ErrNoStreamResponse}
	return hasCode(err, codeNoLeader, codeStreamOffline, codeWriteInProcess) || slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// retry repeats an idempotent request about a stream until it gets an answer, or until a failover should have ended.
func retry[T any](ctx context.Context, s *Store, stream string, request func(context.Context) (T, error)) (T, error) {
	end := time.Now().Add(failover)
	for timeout := firstTimeout; ; time.Sleep(retryPause) {
		attempt, cancel := context.WithTimeout(ctx, min(timeout, time.Until(end)))
		result, err := request(attempt)
		if attempt.Err() != nil {
			timeout += time.Second
		}
		cancel()
		if !transient(err) || ctx.Err() != nil {
			return result, err
		}
		if time.Until(end) <= retryPause {
			err = s.unavailable(stream, err)
			s.outage.Store(&err)
			return result, err
		}
	}
}

// unavailable returns ErrUnavailable with its cause.
func (s *Store) unavailable(stream string, last error) error {
	switch {
	case !s.conn.IsConnected():
		return fmt.Errorf("%w: no NATS server can be reached", ErrUnavailable)
	case s.clustered:
		return fmt.Errorf("%w: the NATS cluster has no quorum for stream %s; check that a majority of its servers are running and connected", ErrUnavailable, stream)
	}
	return fmt.Errorf("%w: NATS does not answer for stream %s: %w", ErrUnavailable, stream, last)
}

// Outage returns the last ErrUnavailable, or nil if Probe has succeeded since. It sends no request.
func (s *Store) Outage() error {
	if err := s.outage.Load(); err != nil {
		return *err
	}
	return nil
}

// query selects one message of a stream.
type query struct {
	Sequence uint64 `json:"seq,omitempty"`
	// LastOf selects the newest message of a subject, and NextOf its first one from Sequence on.
	LastOf string `json:"last_by_subj,omitempty"`
	NextOf string `json:"next_by_subj,omitempty"`
}

// read returns a message from the stream's leader. For a bucket, nats.go would ask any replica, which can lack an acknowledged write.
func (s *Store) read(ctx context.Context, stream string, q query) (Stored, error) {
	request, _ := json.Marshal(q)
	return retry(ctx, s, stream, func(ctx context.Context) (Stored, error) {
		raw, err := s.conn.RequestWithContext(ctx, "$JS.API.STREAM.MSG.GET."+stream, request)
		if err != nil {
			return Stored{}, err
		}
		var reply struct {
			Error   *jetstream.APIError
			Message struct {
				Subject    string
				Seq        uint64
				Hdrs, Data []byte
				Time       time.Time
			}
		}
		if err := json.Unmarshal(raw.Data, &reply); err != nil {
			return Stored{}, err
		}
		if reply.Error != nil {
			if reply.Error.ErrorCode == jetstream.JSErrCodeMessageNotFound {
				return Stored{}, ErrNone
			}
			return Stored{}, reply.Error
		}
		m := reply.Message
		found := Stored{Subject: m.Subject, Body: m.Data, Sequence: m.Seq, At: m.Time}
		if len(m.Hdrs) > 0 {
			found.Header, err = nats.DecodeHeadersMsg(m.Hdrs)
		}
		return found, err
	})
}

// write stores a message. All attempts have the same ID, so it is stored once even if an acknowledgement is lost.
func (s *Store) write(ctx context.Context, stream, subject string, body []byte, options ...jetstream.PublishOpt) error {
	id, attempts := rand.Text(), 0
	options = append(options, jetstream.WithMsgID(id))
	_, err := retry(ctx, s, stream, func(ctx context.Context) (*jetstream.PubAck, error) {
		attempts++
		ack, err := s.js.Publish(ctx, subject, body, options...)
		if err == nil && ack.Sequence == 0 { // a duplicate of an attempt that is not committed yet
			err = errNoLeader
		}
		return ack, err
	})
	if attempts > 1 && conflicts(err) { // a single server compares revisions before IDs, so the conflict may be with an earlier attempt
		last, unread := s.read(ctx, stream, query{LastOf: subject})
		if unread == nil && last.Header.Get(jetstream.MsgIDHeader) == id {
			return nil
		}
		if unread != nil && !errors.Is(unread, ErrNone) {
			return unread
		}
	}
	if errors.Is(err, nats.ErrMaxPayload) {
		return fmt.Errorf("%d bytes exceed max_payload of the NATS servers (%d); use the value that gyrum-hub nats-config prints", len(body), s.conn.MaxPayload())
	}
	return err
}

// stream returns a stream with the state that its leader reports.
func (s *Store) stream(ctx context.Context, name string) (jetstream.Stream, error) {
	return retry(ctx, s, name, func(ctx context.Context) (jetstream.Stream, error) {
		found, err := s.js.Stream(ctx, name)
		if err != nil {
			return nil, err
		}
		if cluster := found.CachedInfo().Cluster; s.clustered && cluster != nil && cluster.Leader == "" {
			return nil, errNoLeader
		}
		return found, nil
	})
}
