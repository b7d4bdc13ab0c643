package store

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

func TestAStreamKeepsFewerReplicasOnlyIfAServerStaysAway(t *testing.T) {
	for away, want := range map[time.Duration]int{0: 3, time.Second: 3, time.Hour: 1} {
		synctest.Test(t, func(t *testing.T) {
			s := &Store{copies: 3, opened: time.Now()}
			put := func(_ context.Context, replicas int) (int, error) {
				if replicas > 1 && time.Since(s.opened) < away {
					return 0, &jetstream.APIError{ErrorCode: codeNoPeers}
				}
				return replicas, nil
			}

			if got, err := declare(t.Context(), s, "REPORTS", 1, put); got != want || err != nil {
				t.Errorf("a server is away for %v: got %d replicas and %v, want %d", away, got, err, want)
			}
		})
	}
}
