package remote

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"gyrum.ai/app/rollout/waves"
)

// Each calls do for all items, at most forks at a time, and waits for them.
func Each[T any](items []T, forks int, do func(T)) {
	var running sync.WaitGroup
	slots := make(chan struct{}, forks)
	for _, item := range items {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			do(item)
		})
	}
	running.Wait()
}

// Sleep waits for a duration, and returns an error if the context ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// Waves divides hosts as a hub would, and also lists the last wave.
func Waves(r waves.Rollout) ([][]string, error) {
	early, err := r.Divide()
	if err != nil {
		return nil, err
	}

	rest := maps.Clone(r.Plans)
	for _, host := range slices.Concat(early...) {
		delete(rest, host)
	}
	return append(early, slices.Sorted(maps.Keys(rest))), nil
}

// Rollout changes hosts wave by wave. It does not know what the change is.
type Rollout struct {
	Waves              [][]string
	Forks, MaxFailures int
	// Plans has a digest for each host. Hosts with the same one get the same change.
	Plans map[string]string
	// Begin is called before each wave, with its index.
	Begin func(wave int)
	// Change reports whether it succeeded on a host.
	Change func(host string) bool
	// If Soak is set, Verify is called that long after each wave, for all hosts that have succeeded so far.
	Soak   time.Duration
	Verify func(host string) bool
	// Halted, if not nil, stops the rollout whatever MaxFailures allows.
	Halted *atomic.Bool
}

// Run returns how many hosts failed. No host begins once that exceeds MaxFailures or the context has ended, or after a canary has failed.
// A canary is a host in the first of several waves, or the only remaining host that has tried a plan which others still wait for.
func (r Rollout) Run(ctx context.Context) int {
	var mu sync.Mutex
	failures, canaryFailed := 0, false
	waiting, standing := map[string]int{}, map[string]int{} // by plan: hosts that have not begun, and that have begun and not failed
	for _, host := range slices.Concat(r.Waves...) {
		waiting[r.Plans[host]]++
	}
	locked := func(do func()) {
		mu.Lock()
		defer mu.Unlock()
		do()
	}
	stopped := func() (is bool) {
		locked(func() { is = canaryFailed || failures > r.MaxFailures })
		return is || ctx.Err() != nil || r.Halted != nil && r.Halted.Load()
	}
	change := func(host string) bool {
		locked(func() {
			waiting[r.Plans[host]]--
			standing[r.Plans[host]]++
		})
		return r.Change(host)
	}
	fail := func(host string) {
		plan := r.Plans[host]
		failures++
		standing[plan]--
		canaryFailed = canaryFailed || len(r.Waves) > 1 && slices.Contains(r.Waves[0], host) || standing[plan] == 0 && waiting[plan] > 0
	}
	passing := func(hosts []string, step func(string) bool) (passed []string) {
		Each(hosts, r.Forks, func(host string) {
			switch {
			case stopped():
			case step(host):
				locked(func() { passed = append(passed, host) })
			default:
				locked(func() { fail(host) })
			}
		})
		return passed
	}
	var good []string
	for i := 0; i < len(r.Waves) && !stopped(); i++ {
		r.Begin(i)
		good = append(good, passing(r.Waves[i], change)...)
		if r.Soak > 0 && !stopped() && Sleep(ctx, r.Soak) == nil {
			good = passing(good, r.Verify)
		}
	}
	return failures
}
