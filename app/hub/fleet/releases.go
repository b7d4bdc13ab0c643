package fleet

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// Distribute stores the ticket of each host and pool. A release that is not staged also removes those that it does not have.
func (f *Fleet) Distribute(ctx context.Context, s *store.Store, text *release.Text, tickets map[string]*release.Ticket) error {
	keys, err := s.Keys(ctx, message.Desired)
	if err != nil {
		return err
	}
	written := map[string]bool{}
	for name, t := range tickets {
		key, err := f.putTicket(ctx, s, name, t)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		written[key] = true
	}
	for _, key := range keys {
		if written[key] || text.Stage != "" && tickets[strings.TrimPrefix(key, poolPrefix)] == nil {
			continue
		}
		if h, _, _ := f.Host(key, time.Now()); h.Pool() == "" {
			if err := s.Delete(ctx, message.Desired, key); err != nil {
				return err
			}
		}
	}
	if err := s.Sync(ctx); err != nil {
		return err
	}
	_, err = f.TendPools(ctx, s)
	return err
}

func (f *Fleet) putTicket(ctx context.Context, s *store.Store, name string, t *release.Ticket) (key string, err error) {
	var entry release.Entry
	if err := json.Unmarshal(t.Entry, &entry); err != nil {
		return "", err
	}
	if entry.ExpireAfter != "" {
		return poolPrefix + name, updatePool(ctx, s, name, func(r *poolRecord) { r.Template, r.Interval = t, f.Interval })
	}
	raw, err := json.Marshal(t)
	if err != nil {
		return "", err
	}
	return name, s.Put(ctx, message.Desired, name, message.DesiredRecord{Ticket: raw, Interval: f.Interval})
}

// newest returns the newest release of any host or pool, or nil. staged says whether staged releases count.
func (f *Fleet) newest(staged bool) (newest *release.Text) {
	consider := func(t *release.Text) {
		if t != nil && (staged || t.Stage == "") && (newest == nil || t.At.After(newest.At)) {
			newest = t
		}
	}
	for _, h := range f.order {
		consider(h.Release)
	}
	for _, p := range f.pools {
		consider(&p.release)
	}
	return newest
}

// Published returns the commit of the newest release for all hosts, or "".
func (f *Fleet) Published() string {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if general := f.newest(false); general != nil {
		return general.Revision
	}
	return ""
}

// Staged returns the newest release if it is staged, or nil.
func (f *Fleet) Staged(now time.Time) *release.Staged {
	f.mu.RLock()
	defer f.mu.RUnlock()
	text := f.newest(true)
	if text == nil || text.Stage == "" {
		return nil
	}
	staged, hosts := &release.Staged{Text: *text}, 0
	for _, h := range f.order {
		if h.Release == nil || !h.Release.At.Equal(text.At) {
			continue
		}
		hosts++
		if state := h.state(now, f); state != filter.InSync && state != filter.Paused {
			staged.Unready = append(staged.Unready, h.Name+": "+state.Name())
		} else if h.Found.Health == view.Degraded && !h.Found.OnlyWarns {
			staged.Unready = append(staged.Unready, h.Name+": degraded: "+h.Found.Finding)
		} else if h.Found.Health == "" {
			staged.Unready = append(staged.Unready, h.Name+": its health is unknown; upgrade gyrum there")
		} else if id := f.openRollout(h); id != "" {
			staged.Unready = append(staged.Unready, h.Name+": rollout "+id+" has not ended")
		}
	}
	if hosts == 0 {
		staged.Unready = []string{"no machine has it"}
	}
	return staged
}

// openRollout returns a rollout that names the host and has not ended, or "".
func (f *Fleet) openRollout(h *Host) string {
	for id, r := range f.rollouts {
		if !r.Record.Ended() && r.targets[h.Name] != "" {
			return id
		}
	}
	return ""
}

// counted returns the releases, the newest first, with one more host for t, which may be nil.
func counted(all []view.Release, t *release.Text) []view.Release {
	if t == nil {
		return all
	}
	i, found := slices.BinarySearchFunc(all, t.At, func(r view.Release, at time.Time) int { return at.Compare(r.At) })
	if !found {
		all = slices.Insert(all, i, view.Release{Revision: t.Revision, At: t.At, Stage: t.Stage})
	}
	all[i].Hosts++
	return all
}
