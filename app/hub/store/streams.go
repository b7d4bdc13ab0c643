package store

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
)

// clusterCopies is the smallest number of replicas that survives the loss of a server.
const clusterCopies = 3

// Limits are those of the store.
type Limits struct {
	// Disk is how many bytes may be stored. Reports get most of it.
	Disk int64
	// Copies is the number of replicas of each stream. With 0, a cluster gets three, or as many as a stream already has.
	Copies int
}

// Replicas returns the number of replicas for a new store.
func (l Limits) Replicas(conn *nats.Conn) (int, error) {
	clustered := conn.ConnectedClusterName() != ""
	switch {
	case l.Copies > 1 && !clustered:
		return 0, fmt.Errorf("copies: %d needs a NATS cluster, and this hub uses a single server; name a cluster with nats or --nats, or remove copies", l.Copies)
	case l.Copies == 0 && clustered:
		return clusterCopies, nil
	}
	return max(l.Copies, 1), nil
}

// layout returns the streams and buckets of a hub.
func (l Limits) layout() ([]jetstream.StreamConfig, []jetstream.KeyValueConfig) {
	part := l.Disk / 10
	streams := []jetstream.StreamConfig{
		{Name: message.Reports, Subjects: []string{message.ReportPrefix + "*"}, MaxMsgsPerSubject: kept, MaxMsgSize: message.MaxReport + 4096, MaxBytes: 4 * part, Duplicates: remembered},
		{Name: message.Tapes, Subjects: []string{message.TapePrefix + "*"}, MaxMsgsPerSubject: 1, MaxBytes: part},
		{Name: message.Events, Subjects: []string{message.EventPrefix + "*"}, MaxAge: eventsKept, MaxBytes: part / 2},
	}
	buckets := []jetstream.KeyValueConfig{
		{Bucket: message.Desired, MaxBytes: part}, {Bucket: message.Approvals, MaxBytes: part / 4, History: 10, TTL: approval.Longest + 24*time.Hour},
		{Bucket: message.Hosts, MaxBytes: part / 4}, {Bucket: message.Invites, MaxBytes: part / 10, TTL: 7 * 24 * time.Hour},
		{Bucket: message.Sessions, MaxBytes: part / 10, TTL: 24 * time.Hour},
		{Bucket: message.Progress, MaxBytes: part / 2, TTL: approval.Longest + 48*time.Hour},
		{Bucket: message.Files, MaxBytes: part, MaxValueSize: -1},
	}
	return streams, buckets
}

// Open creates the streams and buckets that are missing, and applies the limits to all.
func Open(ctx context.Context, conn *nats.Conn, l Limits) (*Store, error) {
	js, err := jetstream.New(conn)
	if err != nil {
		return nil, err
	}
	s := &Store{conn: conn, js: js, buckets: map[string]jetstream.KeyValue{}, sizes: map[string]int64{}, clustered: conn.ConnectedClusterName() != ""}
	s.opened = time.Now()
	if s.copies, err = l.Replicas(conn); err != nil {
		return nil, err
	}
	streams, buckets := l.layout()
	for _, c := range streams {
		s.sizes[c.Name] = c.MaxBytes
	}
	for _, c := range buckets {
		s.sizes[streamOf(c.Bucket)] = c.MaxBytes
	}
	existing, err := s.survey(ctx)
	if err != nil {
		return nil, err
	}
	if l.Copies != 0 {
		clear(existing) // an explicit number is met exactly
	}
	for _, replicas := range existing {
		s.copies = max(s.copies, replicas)
	}
	for _, c := range streams {
		if _, err := declare(ctx, s, c.Name, existing[c.Name], func(ctx context.Context, replicas int) (jetstream.Stream, error) {
			c.Storage, c.Discard, c.Replicas = jetstream.FileStorage, jetstream.DiscardOld, replicas
			return js.CreateOrUpdateStream(ctx, c)
		}); err != nil {
			return nil, err
		}
	}
	for _, c := range buckets {
		name := streamOf(c.Bucket)
		if s.buckets[c.Bucket], err = declare(ctx, s, name, existing[name], func(ctx context.Context, replicas int) (jetstream.KeyValue, error) {
			c.Storage, c.Replicas = jetstream.FileStorage, replicas
			return js.CreateOrUpdateKeyValue(ctx, c)
		}); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// survey returns the number of replicas of each existing stream. It fails if a new size would make NATS drop what hosts do not send again.
func (s *Store) survey(ctx context.Context) (map[string]int, error) {
	replicas := map[string]int{}
	for name, size := range s.sizes {
		found, err := s.stream(ctx, name)
		if errors.Is(err, jetstream.ErrStreamNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}
		info := found.CachedInfo()
		if size < info.Config.MaxBytes && info.State.Bytes > uint64(size) && name != message.Reports && name != message.Tapes {
			return nil, fmt.Errorf("disk is too small: stream %s holds %d KiB and would be cut to %d KiB; raise disk", name, info.State.Bytes>>10, size>>10)
		}
		replicas[name] = info.Config.Replicas
	}
	return replicas, nil
}

// routesSettle is how long a hub that starts waits for a cluster to place more replicas. A running
// server can count as offline for a moment while its routes change.
const routesSettle = 5 * time.Second

// declare creates or updates a stream. If the cluster cannot place the replicas, it settles for fallback, unless that is 0. Replication
// then reports the shortfall.
func declare[T any](ctx context.Context, s *Store, name string, fallback int, put func(ctx context.Context, replicas int) (T, error)) (T, error) {
	place := func(replicas int) (T, error) {
		return retry(ctx, s, name, func(ctx context.Context) (T, error) { return put(ctx, replicas) })
	}

	made, err := place(s.copies)
	for fallback > 0 && hasCode(err, codeNoPeers) && time.Since(s.opened) < routesSettle {
		time.Sleep(retryPause)
		made, err = place(s.copies)
	}
	if fallback > 0 && hasCode(err, codeNoPeers, codeNoStorage) {
		made, err = place(fallback)
	}

	switch {
	case hasCode(err, codeNoPeers):
		err = fmt.Errorf("stream %s needs %d running NATS servers with enough storage; start them, or lower copies or disk: %w", name, s.copies, err)
	case hasCode(err, codeNoStorage):
		err = fmt.Errorf("stream %s: lower disk, or raise max_file_store on the NATS servers: %w", name, err)
	case err != nil:
		err = fmt.Errorf("stream %s: %w", name, err)
	}
	return made, err
}

// Clustered reports whether the store is on a NATS cluster.
func (s *Store) Clustered() bool { return s.clustered }

const (
	// quietReplica is how long a healthy replica can be silent. Leaders send a heartbeat every second.
	quietReplica = 5 * time.Second
	// maxLag is how many writes a healthy replica of a busy stream can be behind.
	maxLag = 100
)

// Replication returns the number of replicas that each stream should have, and an error if one is missing, down or far behind.
func (s *Store) Replication(ctx context.Context) (copies int, err error) {
	failing := map[string]bool{}
	for _, name := range slices.Sorted(maps.Keys(s.sizes)) {
		found, err := s.stream(ctx, name)
		if err != nil {
			return s.copies, err
		}
		info := found.CachedInfo()
		var peers []*jetstream.PeerInfo
		if info.Cluster != nil {
			peers = info.Cluster.Replicas
		}
		if has := min(info.Config.Replicas, 1+len(peers)); has < s.copies {
			return s.copies, fmt.Errorf("stream %s has %d of %d replicas; restart the hub when %[3]d NATS servers are running", name, has, s.copies)
		}
		for _, p := range peers {
			if p.Offline || p.Active > quietReplica || !p.Current && (p.Active == 0 || p.Lag > maxLag) {
				failing[p.Name] = true
			}
		}
	}
	if len(failing) > 0 {
		return s.copies, fmt.Errorf("the replicas on %s are down or behind", strings.Join(slices.Sorted(maps.Keys(failing)), ", "))
	}
	return s.copies, nil
}
