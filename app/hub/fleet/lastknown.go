package fleet

import (
	"slices"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// LastKnown returns a change with the hosts that had it in their last report, which is no longer
// current. It is nil if there are none.
func (f *Fleet) LastKnown(key string, now time.Time) *view.Change {
	f.mu.RLock()
	defer f.mu.RUnlock()
	wanted, found := f.changes[key], groups{}
	for _, h := range f.order {
		has := slices.ContainsFunc(h.differs, func(d difference) bool { return d.of == wanted })
		if has && !h.isCurrent(now, f) {
			found.add(h)
		}
	}
	return found[wanted]
}

// PresenceOf returns whether a host still has a change. newest is its newest report, or nil.
func PresenceOf(c *view.Change, h view.Host, newest *message.Report) view.Presence {
	if newest == nil || h.State == filter.Silent || h.State == filter.New || h.Stale != "" {
		return view.Unknown
	}

	presence := view.Gone
	if newest.Status != nil && len(newest.Status.Differences) > len(newest.Items) && newest.Problem != "" {
		presence = view.Unknown // the items did not fit into the report
	}
	for _, now := range ChangesOf(newest) {
		if now.Key == c.Key {
			return view.Persists
		}
		if now.Resource == c.Resource {
			presence = view.Altered
		}
	}
	return presence
}
