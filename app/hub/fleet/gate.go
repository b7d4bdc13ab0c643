package fleet

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
)

const (
	// leaseTime is how long other hubs wait for one that has died while it ran a gate.
	leaseTime = 15 * time.Second
	// passValid is how long a passed gate counts if something else delays the wave.
	passValid = time.Minute
)

// lease gives one hub the right to run the gate of a rollout.
type lease struct {
	Hub   string    `json:"hub"`
	Until time.Time `json:"until"`
}

// gateRun is one run of the gate. refusal and at are set when done is closed.
type gateRun struct {
	wave    int
	done    chan struct{}
	refusal error
	at      time.Time
}

// claim takes or renews the lease for a wave. It returns store.ErrChanged if another hub holds it.
func (w *Watch) claim(ctx context.Context, id string, wave int) error {
	var held lease
	key := fmt.Sprint(gatePrefix, id, ".", wave)
	revision, err := w.Store.Get(ctx, message.Progress, key, &held)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return err
	}
	if held.Hub != w.name && time.Now().Before(held.Until) {
		return store.ErrChanged
	}
	return w.Store.Update(ctx, message.Progress, key, lease{w.name, time.Now().Add(leaseTime)}, revision)
}

// gate runs the gate before a wave in the background. It returns nil until the run has ended.
func (w *Watch) gate(ctx context.Context, id string, wave int) (*gateRun, error) {
	if err := w.claim(ctx, id, wave); err != nil {
		return nil, err
	}
	run := w.gates[id]
	if run == nil || run.wave != wave {
		run = &gateRun{wave: wave, done: make(chan struct{})}
		w.gates[id] = run
		go func() {
			defer close(run.done)
			run.refusal = w.Gate(ctx, id, wave)
			run.at = time.Now()
		}()
	}
	select {
	case <-run.done:
		if run.refusal != nil || time.Since(run.at) < passValid {
			return run, ctx.Err() // a gate that was killed with the hub has not refused
		}
		delete(w.gates, id)
	default:
	}
	return nil, nil
}
