package fleet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

// TendPools records the states that rollouts have approved, and gives each member the catalog and the approved state of its pool.
// It is idempotent, so any hub completes what another one has left. changed reports whether hosts have something new to read.
func (f *Fleet) TendPools(ctx context.Context, s *store.Store) (changed bool, err error) {
	f.tending.Lock()
	defer f.tending.Unlock()
	if len(f.poolWrites(ctx, s)) == 0 {
		return false, nil
	}
	for range 2 { // a new approved state has to be handed out as well
		if err := s.Sync(ctx); err != nil {
			return changed, err
		}
		for _, write := range f.poolWrites(ctx, s) {
			if err := write(); err != nil {
				return changed, err
			}
			changed = true
		}
	}
	return changed, nil
}

// poolWrites returns what TendPools has to store.
func (f *Fleet) poolWrites(ctx context.Context, s *store.Store) (writes []func() error) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for name, p := range f.pools {
		for id, proposed := range p.record.Proposed {
			if r := f.rollouts[id]; r != nil && r.Record.Ended() || r == nil && time.Since(proposed.At) > time.Hour {
				writes = append(writes, func() error { return updatePool(ctx, s, name, func(record *poolRecord) { record.conclude(id, r) }) })
			}
		}
	}
	for _, h := range f.order {
		if p := f.pools[h.Pool()]; p != nil && h.handout != p.handout {
			writes = append(writes, func() error { return p.Give(ctx, s, h.Name) })
		} else if p == nil && h.handout != "" {
			writes = append(writes, func() error { return s.Delete(ctx, message.Desired, h.Name) })
		}
	}
	return writes
}

// expiredAtOnce limits the removals of one tick, so that a pool that shrinks does not hold up rollouts.
const expiredAtOnce = 10

// expired returns members that have been silent for longer than their pool allows. Time in which the hub could not hear them does not
// count, and a rollout judges its hosts first.
func (f *Fleet) expired(now time.Time) map[string]Registration {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !slices.ContainsFunc(f.order, func(h *Host) bool { return h.Registration != nil && !f.unheard(h, now) }) {
		f.allSilent = now
	}
	found := map[string]Registration{}
	for _, h := range f.order {
		if h.Pool() == "" || !f.unheard(h, now) || len(found) == expiredAtOnce {
			continue
		}
		r := *h.Registration
		if p := f.pools[r.Pool]; p != nil {
			r.ExpireAfter = p.ExpireAfter
		}
		if now.Sub(later(later(h.Seen, r.JoinedAt), later(f.listening, f.allSilent))) > r.ExpireAfter && f.openRollout(h) == "" {
			found[h.Name] = r
		}
	}
	return found
}

// expire removes the expired members.
func (f *Fleet) expire(ctx context.Context, w *Watch) error {
	for name, r := range f.expired(time.Now()) {
		if err := w.Revoke(ctx, r.Key); err != nil {
			return err
		}
		first := w.Store.Update(ctx, message.Progress, "expired."+r.Key, name, 0) == nil // one hub records the event
		if err := errors.Join(w.Store.Forget(ctx, name), w.Store.Delete(ctx, message.Hosts, name), w.Store.Delete(ctx, message.Desired, name)); err != nil {
			return err
		}
		if first {
			text := fmt.Sprintf("%s was removed from pool %s after %s of silence", name, r.Pool, r.ExpireAfter)
			if err := w.Store.Record(ctx, view.Event{Kind: "host-expired", Host: name, Text: text}); err != nil {
				return err
			}
		}
	}
	return nil
}

// Recipients returns the age keys that hosts sent when they joined.
func (f *Fleet) Recipients() map[string]*invite.Recipient {
	f.mu.RLock()
	defer f.mu.RUnlock()
	all := map[string]*invite.Recipient{}
	for _, h := range f.order {
		if h.Registration != nil && h.Registration.Recipient != nil {
			all[h.Name] = h.Registration.Recipient
		}
	}
	return all
}
