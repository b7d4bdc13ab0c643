package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// Rollout is an approval with the state of its rollout.
type Rollout struct {
	ID       string          `json:"id"`
	Record   approval.Record `json:"record"`
	Revision uint64          `json:"-"`
	*approval.Valid
	// targets and waves index Targets and Waves by host.
	targets map[string]string
	waves   map[string]int
}

func readRollout(c store.Change) (r *Rollout, err error) {
	r = &Rollout{ID: c.Key, Revision: c.Revision, targets: map[string]string{}, waves: map[string]int{}}
	if err := json.Unmarshal(c.Value, &r.Record); err != nil {
		return nil, err
	}
	if r.Valid, err = approval.Read(r.Record.Signed); err != nil {
		return nil, err
	}
	if by, is := strings.CutPrefix(r.Record.Note, "stopped by "); is && r.Record.StoppedBy == "" {
		r.Record.StoppedBy = by // hubs up to 0.11.0 have stored the name only in the note
	}
	for change, names := range r.Targets {
		for _, name := range names {
			r.targets[name] = change
		}
	}
	for i, names := range slices.Backward(r.Waves) {
		for _, name := range names {
			r.waves[name] = i
		}
	}
	return r, nil
}

// waveOf returns what Wave does, without a search.
func (r *Rollout) waveOf(host string) int {
	if i, listed := r.waves[host]; listed {
		return i
	}
	return len(r.Waves)
}

func (f *Fleet) approved(ctx context.Context, s *store.Store, c store.Change) {
	if c.Key == message.OpenApprovals {
		return
	}
	r, err := readRollout(c)
	if err == nil {
		f.loadResults(ctx, s, r)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.touch()
	if err != nil { // or it was removed
		delete(f.rollouts, c.Key)
		return
	}
	f.rollouts[c.Key] = r
}

// Rollouts returns all approvals that can still be used, the newest first.
func (f *Fleet) Rollouts() []*Rollout {
	f.mu.RLock()
	defer f.mu.RUnlock()
	var all []*Rollout
	for _, r := range f.rollouts {
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b *Rollout) int { return strings.Compare(b.ID, a.ID) })
	return all
}

// Selects reports whether the approval is about a resource.
func (r *Rollout) Selects(resource drift.ResourceRef, role string) bool {
	return plan.Selection{Only: r.Only, Skip: r.Skip}.Keeps(drift.Resource{Type: resource.Type, ID: resource.ID, Role: role})
}

// Offer adds an approval to the list that hosts read.
func Offer(ctx context.Context, s *store.Store, id string) error {
	_, err := offer(ctx, s, id)
	return err
}

// offer implements Offer. The list drops expired approvals, and those that are done, which old hosts would still apply. Stopped ones
// stay, so that hosts remember the stop.
func offer(ctx context.Context, s *store.Store, id string) (changed bool, err error) {
	for {
		var ids []string
		revision, err := s.Get(ctx, message.Approvals, message.OpenApprovals, &ids)
		if err != nil && !errors.Is(err, store.ErrNone) {
			return false, err
		}
		next := slices.Clone(ids)
		if !slices.Contains(next, id) {
			next = append(next, id)
		}
		next = slices.DeleteFunc(next, func(other string) bool {
			var r approval.Record
			if _, err := s.Get(ctx, message.Approvals, other, &r); err != nil {
				return errors.Is(err, store.ErrNone)
			}
			v, err := approval.Read(r.Signed)
			return err != nil || r.State == approval.Done || time.Now().After(v.NotAfter)
		})
		if slices.Equal(ids, next) {
			return false, nil
		}
		if err := s.Update(ctx, message.Approvals, message.OpenApprovals, next, revision); !errors.Is(err, store.ErrChanged) {
			return err == nil, err
		}
	}
}

// StopAll stops all rollouts that are not over. After a restore, nobody knows which of them were stopped since the backup.
func StopAll(ctx context.Context, s *store.Store, why string) error {
	ids, err := s.Keys(ctx, message.Approvals)
	if err != nil {
		return err
	}
	var stopped []string
	for _, id := range ids {
		var r approval.Record
		if id == message.OpenApprovals {
			continue
		}
		revision, err := s.Get(ctx, message.Approvals, id, &r)
		if err == nil && !r.Ended() {
			r.State, r.Note, r.Since = approval.Stopped, why, time.Now().UTC().Truncate(time.Second)
			if err = s.Update(ctx, message.Approvals, id, r, revision); err == nil {
				stopped = append(stopped, id)
			}
		}
		if err != nil && !errors.Is(err, store.ErrNone) {
			return err
		}
	}
	for _, id := range stopped { // last, so that a full event log prevents no stop
		err = errors.Join(err, s.Record(ctx, view.Event{Kind: "rollout-stopped", Approval: id, Text: Name(id, "") + ": stopped: " + why}))
	}
	return err
}

// Name returns how events refer to a rollout.
func Name(id, why string) string {
	if why == "" {
		return "rollout " + id
	}
	return "rollout " + id + " (" + short(why) + ")"
}

// RolloutsOf returns at most so many rollouts that include a host, the newest first.
func (f *Fleet) RolloutsOf(host string, most int) (all []view.HostRollout) {
	for _, r := range f.Rollouts() {
		if len(all) == most || len(r.targets) > 0 && r.targets[host] == "" {
			continue
		}
		for _, p := range f.Progress(r, time.Now()) {
			if p.Host == host {
				all = append(all, view.HostRollout{ID: r.ID, Title: (&view.Rollout{ID: r.ID, Text: r.Text}).Title(), State: r.Record.State, Progress: p})
			}
		}
	}
	return all
}
