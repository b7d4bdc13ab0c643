package fleet

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/util/canonical"
)

const (
	// poolPrefix begins the key of a poolRecord in the bucket message.Desired. Host names have no slash.
	poolPrefix = "pool/"
	// keptStates is how many approved states of a pool an undo can go back through.
	keptStates = 5
)

// poolRecord is what the hub stores of a pool.
type poolRecord struct {
	Template *release.Ticket `json:"template"`
	Interval time.Duration   `json:"interval"`
	// Approved has the newest state last. Proposed has the states of open rollouts, by their IDs.
	Approved []approval.PoolState `json:"approved,omitempty"`
	Proposed map[string]proposal  `json:"proposed,omitempty"`
}

type proposal struct {
	Files map[string]string `json:"files"`
	At    time.Time         `json:"at"`
}

// Pool is a pool as it was last stored. It is never modified.
type Pool struct {
	view.PoolStates
	ExpireAfter time.Duration

	record  poolRecord
	release release.Text
	entry   release.Entry
	// desired is the message.DesiredRecord for each member, and handout its digest.
	desired []byte
	handout string
}

// Pool returns the name of the host's pool, or "".
func (h *Host) Pool() string {
	if h.Registration == nil {
		return ""
	}
	return h.Registration.Pool
}

// Pool returns a pool of the catalog, or nil.
func (f *Fleet) Pool(name string) *Pool {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.pools[name]
}

// pooled follows the record of a pool.
func (f *Fleet) pooled(name string, c store.Change) {
	p := readPool(c.Value)
	f.mu.Lock()
	defer f.mu.Unlock()
	defer f.touch()
	if f.pools[name] = p; p == nil {
		delete(f.pools, name)
	}
}

// readPool returns nil for a record that is deleted or unreadable.
func readPool(raw []byte) *Pool {
	p := &Pool{}
	if json.Unmarshal(raw, &p.record) != nil || p.record.Template == nil {
		return nil
	}
	err := errors.Join(json.Unmarshal([]byte(p.record.Template.Text), &p.release), json.Unmarshal(p.record.Template.Entry, &p.entry))
	if err == nil {
		p.ExpireAfter, err = time.ParseDuration(p.entry.ExpireAfter)
	}
	if err != nil {
		return nil
	}
	p.Digest, p.Files = p.entry.Digest, p.entry.CatalogFiles()
	desired := message.DesiredRecord{Interval: p.record.Interval}
	desired.Ticket, _ = json.Marshal(p.record.Template) // all of this has just been read from JSON
	if n := len(p.record.Approved); n > 0 {
		p.Approved = &p.record.Approved[n-1]
		desired.Approved, _ = json.Marshal(p.Approved)
	}
	p.desired, _ = json.Marshal(desired)
	p.handout = canonical.Digest(p.desired)
	return p
}

// updatePool changes the record of a pool. It stores nothing if the record has no template afterwards.
func updatePool(ctx context.Context, s *store.Store, name string, change func(*poolRecord)) error {
	for {
		r := poolRecord{Proposed: map[string]proposal{}}
		revision, err := s.Get(ctx, message.Desired, poolPrefix+name, &r)
		if err != nil && !errors.Is(err, store.ErrNone) {
			return err
		}
		if change(&r); r.Template == nil {
			return nil
		}
		if err := s.Update(ctx, message.Desired, poolPrefix+name, r, revision); !errors.Is(err, store.ErrChanged) {
			return err
		}
	}
}

// Propose keeps the published state of the pool, which becomes its approved state if the rollout is done.
func (p *Pool) Propose(ctx context.Context, s *store.Store, rollout string) error {
	return updatePool(ctx, s, p.entry.Host, func(r *poolRecord) { r.Proposed[rollout] = proposal{p.Files, time.Now().UTC()} })
}

// Withdraw returns the pools that an undo selects to the state that was approved before the undone rollout.
func (f *Fleet) Withdraw(ctx context.Context, s *store.Store, undo *approval.Valid, pools map[string]string) error {
	for name := range pools {
		if p := f.Pool(name); p == nil || !undo.Concerns(p.entry.About()) {
			continue
		}
		if err := updatePool(ctx, s, name, func(r *poolRecord) {
			delete(r.Proposed, undo.Undo)
			r.Approved = slices.DeleteFunc(r.Approved, func(state approval.PoolState) bool { return state.ID == undo.Undo })
		}); err != nil {
			return err
		}
	}
	return nil
}

// conclude ends a proposal. rollout is nil if the hub does not have it.
func (r *poolRecord) conclude(id string, rollout *Rollout) {
	proposed, open := r.Proposed[id]
	if delete(r.Proposed, id); open && rollout != nil && rollout.Record.State == approval.Done {
		r.Approved = append(r.Approved, approval.PoolState{ID: id, Signed: rollout.Record.Signed, Files: proposed.Files})
		slices.SortFunc(r.Approved, func(a, b approval.PoolState) int { return strings.Compare(a.ID, b.ID) })
		r.Approved = r.Approved[max(0, len(r.Approved)-keptStates):]
	}
}

// MarkPoolFiles adds the files of approved and proposed states to a set of digests.
func (f *Fleet) MarkPoolFiles(needed map[string]bool) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	mark := func(files map[string]string) {
		for _, digest := range files {
			needed[digest] = true
		}
	}
	for _, p := range f.pools {
		for _, state := range p.record.Approved {
			mark(state.Files)
		}
		for _, proposed := range p.record.Proposed {
			mark(proposed.Files)
		}
	}
}

func (f *Fleet) poolViews(words filter.Filter, now time.Time) (views []view.Pool) {
	members := map[string]int{}
	for _, h := range f.order {
		if pool := h.Pool(); pool != "" {
			members[pool]++
		}
	}
	for _, name := range slices.Sorted(maps.Keys(f.pools)) {
		if p := f.pools[name]; words.Fixed() && words.Match(p.entry.About(), now) {
			v := view.Pool{Name: name, Members: members[name]}
			if p.Approved != nil {
				v.Approval, v.Current = p.Approved.ID, maps.Equal(p.Approved.Files, p.Files)
			}
			views = append(views, v)
		}
	}
	return views
}

// Give stores the pool's catalog and approved state for a member.
func (p *Pool) Give(ctx context.Context, s *store.Store, member string) error {
	return s.Put(ctx, message.Desired, member, p.desired)
}
