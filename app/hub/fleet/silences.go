package fleet

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// The kinds of events about the presence of hosts.
const hostSilent, hostBack = "host-silent", "host-back"

// silenceLog has the newest silences of each host, as the events record them: from when a hub
// noticed one. It reads the events only when somebody asks, so that a hub starts without them.
type silenceLog struct {
	mu sync.Mutex
	// sequence is that of the last event that was read.
	sequence uint64
	byHost   map[string][]view.Silence
}

// read adds the new events. It leaves out hosts that are gone, such as former members of pools.
func (l *silenceLog) read(ctx context.Context, s *store.Store, exists func(host string) bool) error {
	for {
		events, err := s.EventsAfter(ctx, l.sequence, hostSilent, hostBack)
		if err != nil || len(events) == 0 {
			return err
		}

		for _, m := range events {
			l.sequence = m.Sequence
			var e store.Event
			if json.Unmarshal(m.Body, &e) != nil {
				continue
			}
			for _, name := range append(e.Hosts, e.Host) {
				if exists(name) {
					l.add(name, e.Kind, e.At)
				}
			}
		}
	}
}

func (l *silenceLog) add(host, kind string, at time.Time) {
	all := l.byHost[host]
	switch {
	case kind == hostSilent:
		older := all[max(0, len(all)-view.MaxPeriods):]
		l.byHost[host] = append(older, view.Silence{From: at})
	case len(all) > 0 && all[len(all)-1].Until.IsZero():
		all[len(all)-1].Until = at
	}
}

// Timeline returns the periods of a host, the newest first. history has its reports. Only the first
// view.MaxPeriods are sure to have all silences.
func (f *Fleet) Timeline(ctx context.Context, s *store.Store, name string, history []view.Past) ([]view.Period, error) {
	exists := func(name string) bool {
		f.mu.RLock()
		defer f.mu.RUnlock()
		return f.hosts[name] != nil
	}
	f.silences.mu.Lock()
	err := f.silences.read(ctx, s, exists)
	silences := slices.Clone(f.silences.byHost[name])
	f.silences.mu.Unlock()
	if err != nil {
		return nil, err
	}

	now := time.Now()
	h, row, _ := f.Host(name, now)
	unnoticed := missed * max(h.interval, f.Interval)
	return view.Timeline(history, backdated(silences, history, row, unnoticed), now), nil
}

// backdated lets silences begin when the host was last heard, which is some time before a hub
// noticed them. It also makes the newest one agree with the host's state, which the events follow.
func backdated(silences []view.Silence, history []view.Past, host view.Host, unnoticed time.Duration) []view.Silence {
	var heard time.Time
	for i, silence := range silences {
		for ; len(history) > 0 && history[0].At.Before(silence.From); history = history[1:] {
			heard = later(heard, history[0].At)
		}
		silences[i].From = later(silence.From.Add(-unnoticed), heard)
		heard = later(heard, silence.Until)
	}

	last := len(silences) - 1
	lasts := last >= 0 && silences[last].Until.IsZero()
	switch {
	case host.State == filter.Silent && (!lasts || len(history) > 0):
		if len(history) > 0 {
			heard = later(heard, history[len(history)-1].At)
		}
		silences = append(silences, view.Silence{From: later(host.Seen, heard)})
	case host.State != filter.Silent && lasts:
		silences[last].Until = later(host.Seen, silences[last].From)
	}
	return silences
}
