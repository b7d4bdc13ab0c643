package fleet

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

// The keys of the bucket message.Progress.
const (
	resultsPrefix = "results."
	gatePrefix    = "gate."
	leftOutPrefix = "left-out."
	silentKey     = "silent"
	restoredKey   = "restored"
	troubledKey   = "troubled"
)

// results is what became of a rollout that has ended. It is stored apart from the record, which every host can read.
type results struct {
	hosts    []approval.Progress
	revision uint64
}

func (r *Rollout) resultsKey() string { return resultsPrefix + r.ID + r.Record.Results }

// progressed follows the bucket message.Progress.
func (f *Fleet) progressed(c store.Change) {
	f.mu.Lock()
	defer f.mu.Unlock()
	switch {
	case c.Key == silentKey:
		f.absent = absences{revision: c.Revision}
		_ = json.Unmarshal(c.Value, &f.absent.since) // an unreadable list is rebuilt
		f.touch()
	case c.Key == troubledKey:
		f.troubled = troubles{revision: c.Revision}
		_ = json.Unmarshal(c.Value, &f.troubled) // an unreadable list is rebuilt
	case c.Key == restoredKey:
		_ = json.Unmarshal(c.Value, &f.restored) // only MarkRestored writes it
		f.touch()
	case strings.HasPrefix(c.Key, leftOutPrefix):
		var all []view.Omission
		if json.Unmarshal(c.Value, &all) == nil {
			f.leftOut[strings.TrimPrefix(c.Key, leftOutPrefix)] = all
			f.touch()
		}
	case strings.HasPrefix(c.Key, resultsPrefix) && c.Revision > f.results[c.Key].revision:
		stored := results{revision: c.Revision}
		if json.Unmarshal(c.Value, &stored.hosts) == nil {
			f.results[c.Key] = stored
			f.touch()
		}
	}
}

// loadResults reads the results that a record names, because the watch of their bucket may be behind.
func (f *Fleet) loadResults(ctx context.Context, s *store.Store, r *Rollout) {
	if r.Record.Results == "" {
		return
	}
	var raw []byte
	if revision, err := s.Get(ctx, message.Progress, r.resultsKey(), &raw); err == nil { // otherwise the watch delivers them
		f.progressed(store.Change{Key: r.resultsKey(), Value: raw, Revision: revision})
	}
}

// end replaces the record of a rollout with one that has ended. The results are stored first, under a name that only this record has,
// so the two always match, whichever hub wins.
func end(ctx context.Context, s *store.Store, r *Rollout, next approval.Record, hosts []approval.Progress) error {
	next.Results = rand.Text()[:8]
	key := (&Rollout{ID: r.ID, Record: next}).resultsKey()
	if err := s.Put(ctx, message.Progress, key, hosts); err != nil {
		next.Results = "" // a full bucket must not prevent a stop; settle tries again and logs the error
	}
	err := s.Update(ctx, message.Approvals, r.ID, next, r.Revision)
	if errors.Is(err, store.ErrChanged) {
		_ = s.Delete(ctx, message.Progress, key) // it also expires
	}
	return err
}

// ErrEnded is the error for stopping a rollout that is already done or stopped.
var ErrEnded = errors.New("the rollout has ended")

// Stop stops a rollout on behalf of a person and returns its record.
func (f *Fleet) Stop(ctx context.Context, s *store.Store, id, by string) (approval.Record, error) {
	for {
		var raw []byte
		revision, err := s.Get(ctx, message.Approvals, id, &raw)
		if err != nil {
			return approval.Record{}, err
		}
		r, err := readRollout(store.Change{Key: id, Value: raw, Revision: revision})
		if err != nil {
			return approval.Record{}, err
		}
		if r.Record.Ended() {
			return r.Record, ErrEnded
		}
		next := r.Record.Stop(by, time.Now())
		if err := end(ctx, s, r, next, f.Progress(r, time.Now())); !errors.Is(err, store.ErrChanged) { // otherwise a hub has advanced it
			return next, err
		}
	}
}

// settle completes the results of a rollout that has ended. A host may have been applying at that moment, so each host without a final
// result gets the first one that it reports.
func (f *Fleet) settle(ctx context.Context, s *store.Store, r *Rollout) error {
	var hosts []approval.Progress
	f.mu.RLock()
	stored, has := f.results[r.resultsKey()]
	for i, p := range stored.hosts {
		if p.Result.Final() || f.hosts[p.Host] == nil {
			continue
		}
		h := f.hosts[p.Host]
		if a, answered := h.answer(r); answered && approval.Result(a.Result).Final() && !a.Passing {
			if hosts == nil {
				hosts = slices.Clone(stored.hosts)
			}
			hosts[i] = progressOf(h, a)
		}
	}
	f.mu.RUnlock()
	if !has { // an older hub or a restore has ended it
		hosts = f.Progress(r, time.Now())
	}
	if hosts == nil {
		return nil
	}
	return s.Update(ctx, message.Progress, r.resultsKey(), limitLogs(hosts), stored.revision)
}

// Restored returns the hosts that have undone a rollout, or tried to.
func (f *Fleet) Restored(r *Rollout) (all []view.Restoration) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, h := range f.order {
		if a, answered := h.answer(r); answered && a.Restore != "" && r.includes(h) {
			all = append(all, view.Restoration{Host: h.Name, State: short(a.Restore), Why: short(a.RestoreNote)})
		}
	}
	return all
}
