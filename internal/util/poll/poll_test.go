package poll

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestUntil(t *testing.T) {
	for _, c := range []struct {
		name string
		// The condition is true from trueAfter, and each attempt takes cost.
		trueAfter, cost time.Duration
		want            bool
		latest          time.Duration
	}{
		{"true at once", 0, 0, true, 0},
		{"true soon", 50 * time.Millisecond, 0, true, 50*time.Millisecond + minPause},
		{"true at the limit", Limit, 0, true, Limit + maxPause},
		{"true during an attempt that outlasts the limit", time.Second, 2 * Limit, true, 4*Limit + maxPause},
		{"too late", 2 * Limit, 0, false, Limit + maxPause},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				got := Until(func() bool {
					defer time.Sleep(c.cost)
					return time.Since(start) >= c.trueAfter
				})
				if took := time.Since(start); got != c.want || took > c.latest {
					t.Errorf("got %v after %v, want %v within %v", got, took, c.want, c.latest)
				}
			})
		})
	}
}
