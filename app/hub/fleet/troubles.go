package fleet

import (
	"context"
	"errors"
	"maps"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// The kinds of events about the condition of a host.
const hostError, hostDegraded, hostRecovered = "host-error", "host-degraded", "host-recovered"

// troubles has the hosts with an error or a health problem. Hubs share it like absences.
type troubles struct {
	// Kinds has the last event of each host.
	Kinds map[string]string `json:"kinds"`
	// Access has Found.Access of each host, unless that is 0.
	Access map[string]int `json:"access,omitempty"`
	// Sequence is that of the newest report that the writer knew. A hub that is behind it would undo the change.
	Sequence uint64 `json:"sequence"`
	revision uint64
}

// trouble returns the event that describes the host, or "". last is kept while its condition is unknown.
func (h *Host) trouble(last string, now time.Time, f *Fleet) string {
	switch state := h.state(now, f); {
	case state == filter.Silent || state == filter.New || h.Seen.Before(f.started):
		return last
	case state == filter.Error:
		return hostError
	case h.Found.Health == view.Degraded:
		return hostDegraded
	}
	return ""
}

// noteTroubles records which hosts have got an error, have become degraded, or have recovered from both.
// More dropped access is an event also on a host that already had another trouble.
func (f *Fleet) noteTroubles(ctx context.Context, s *store.Store, now time.Time) error {
	changed, causes := map[string][]string{}, map[string]string{}
	f.mu.RLock()
	known, next := f.troubled, troubles{Kinds: map[string]string{}, Access: map[string]int{}, Sequence: f.sequence}
	for _, h := range f.order {
		if h.Found == nil {
			continue
		}
		next.Sequence = max(next.Sequence, h.Found.Sequence)
		kind := h.trouble(known.Kinds[h.Name], now, f)
		if kind != "" {
			next.Kinds[h.Name] = kind
		}
		if h.Found.Access > 0 {
			next.Access[h.Name] = h.Found.Access
		}

		becomesDegraded := kind == hostDegraded && kind != known.Kinds[h.Name]
		if h.Found.Access > known.Access[h.Name] && !becomesDegraded {
			changed[hostDegraded] = append(changed[hostDegraded], h.Name)
			causes[hostDegraded] = h.Found.Warning
		}
		switch kind {
		case known.Kinds[h.Name]:
			continue
		case hostError:
			causes[kind] = h.row(now, f).Note
		case hostDegraded:
			causes[kind] = h.Found.findings()
		default:
			kind = hostRecovered
		}
		changed[kind] = append(changed[kind], h.Name)
	}
	f.mu.RUnlock()
	isSame := maps.Equal(next.Kinds, known.Kinds) && maps.Equal(next.Access, known.Access)
	if next.Sequence < known.Sequence || isSame {
		return nil
	}
	if err := replaceShared(ctx, s, troubledKey, next, known.revision); err != nil {
		return err
	}
	record := func(kind, did string) error {
		if len(changed[kind]) == 1 && causes[kind] != "" {
			did += ": " + causes[kind]
		}
		return recordHosts(ctx, s, kind, did, changed[kind])
	}
	defer f.Refresh()
	return errors.Join(record(hostError, "reported an error"), record(hostDegraded, "became degraded"), record(hostRecovered, "recovered"))
}
