package fleet

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

// absences has the silent hosts, with the time at which a hub noticed. Hubs share it, so that each event is recorded once, and a
// restarted hub does not show a silent host as in sync.
type absences struct {
	since    map[string]time.Time
	revision uint64
}

// unheard reports whether a host is silent although this hub has been able to hear it.
func (f *Fleet) unheard(h *Host, now time.Time) bool {
	return h.silent(now, f) && now.Sub(f.listening) > missed*max(h.interval, f.Interval)
}

// interrupted notes that the hub may have missed heartbeats until now.
func (f *Fleet) interrupted() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.listening = time.Now()
}

// notePresence records which hosts have become silent and which are back.
func (f *Fleet) notePresence(ctx context.Context, s *store.Store, now time.Time) error {
	var gone, back []string
	next := map[string]time.Time{}
	f.mu.RLock()
	known := f.absent
	for _, h := range f.order {
		since, absent := known.since[h.Name]
		switch {
		case absent && h.Seen.After(since):
			back = append(back, h.Name)
		case absent && h.silent(now, f):
			next[h.Name] = since
		case f.unheard(h, now):
			next[h.Name], gone = now, append(gone, h.Name)
		}
	}
	f.mu.RUnlock()
	if maps.EqualFunc(next, known.since, time.Time.Equal) {
		return nil
	}
	if err := replaceShared(ctx, s, silentKey, next, known.revision); err != nil {
		return err
	}
	return errors.Join(recordHosts(ctx, s, hostSilent, "stopped reporting", gone),
		recordHosts(ctx, s, hostBack, "resumed reporting", back))
}

// replaceShared replaces a list that hubs share, unless another hub was faster.
func replaceShared(ctx context.Context, s *store.Store, key string, next any, revision uint64) error {
	err := s.Update(ctx, message.Progress, key, next, revision)
	if errors.Is(err, store.ErrChanged) && revision > 0 { // it may have expired
		err = s.Update(ctx, message.Progress, key, next, 0)
	}
	return err
}

// recordHosts records one event for hosts that did the same thing.
func recordHosts(ctx context.Context, s *store.Store, kind, did string, names []string) error {
	switch len(names) {
	case 0:
		return nil
	case 1:
		return s.Record(ctx, view.Event{Kind: kind, Host: names[0], Text: names[0] + " " + did})
	}
	shown := names[:min(len(names), 5)]
	text := fmt.Sprintf("%d hosts %s: %s", len(names), did, strings.Join(shown, ", "))
	if len(shown) < len(names) {
		text += " and others"
	}
	return s.Record(ctx, view.Event{Kind: kind, Text: text}, names...)
}

// showSilenced updates the live pages if a host has become silent since a time. Unlike notePresence, it needs no store.
func (f *Fleet) showSilenced(since, now time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.ContainsFunc(f.order, func(h *Host) bool { return h.silent(now, f) && !h.silent(since, f) }) {
		f.touch()
	}
}
