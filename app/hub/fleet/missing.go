package fleet

import (
	"context"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
)

// askAgain is the time between two requests for a missing report.
const askAgain = 30 * time.Second

// MarkRestored records that the stored reports are from a backup.
func MarkRestored(ctx context.Context, s *store.Store) error {
	stats, err := s.Stats(ctx)
	if err != nil {
		return err
	}
	return s.Put(ctx, message.Progress, restoredKey, stats.Reports)
}

// lacksReport reports whether a host may have a newer report than the hub, and is not about to deliver it. A report from a backup counts
// only once a heartbeat has confirmed its number.
func (h *Host) lacksReport(f *Fleet) bool {
	return h.overdue || h.Found != nil && h.Found.Sequence <= f.restored && h.announced != h.Found.Number
}

// noteAnnounced follows for how long heartbeats have announced a report that has not arrived.
func (h *Host) noteAnnounced(now time.Time, f *Fleet) {
	switch {
	case h.announced == 0 || h.Found != nil && h.announced <= h.Found.Number:
		h.awaited, h.overdue = time.Time{}, false
	case h.awaited.IsZero():
		h.awaited = now
	default:
		h.overdue = now.Sub(h.awaited) > missed*max(h.interval, f.Interval)
	}
}

// dueReports returns the hosts that should be asked now for a report that the hub lacks.
func (f *Fleet) dueReports(now time.Time) (names []string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, h := range f.order {
		if h.announced > 0 && h.lacksReport(f) && !h.silent(now, f) && now.Sub(h.asked) > askAgain {
			h.asked, names = now, append(names, h.Name)
		}
	}
	return names
}
