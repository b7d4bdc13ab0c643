package fleet

import (
	"context"
	"slices"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/plan"
)

// KeepLeftOut stores what an approval selects but cannot change. It is neither in the signed text,
// because only the hub knows it, nor in the record, which every host can read.
func (f *Fleet) KeepLeftOut(ctx context.Context, s *store.Store, v *approval.Valid) error {
	all := f.omissions(v, time.Now())
	if len(all)+len(f.LeftOut(v.ID)) == 0 {
		return nil
	}
	if err := s.Put(ctx, message.Progress, leftOutPrefix+v.ID, all); err != nil {
		return err
	}
	return s.Sync(ctx)
}

// LeftOut returns what KeepLeftOut has stored for a rollout.
func (f *Fleet) LeftOut(id string) []view.Omission {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.leftOut[id]
}

func (f *Fleet) omissions(v *approval.Valid, now time.Time) []view.Omission {
	words, _ := filter.Parse(v.Hosts) // approval.Read has checked it
	selected := f.View(words, now)
	if v.Patch == nil && v.Undo == "" {
		all := selected.LeftOut(plan.Selection{Only: v.Only, Skip: v.Skip})
		for i := range all {
			all[i].Resource, all[i].Why = short(all[i].Resource), short(all[i].Why)
		}
		return all
	}
	changed := map[string]bool{}
	for _, r := range f.Rollouts() {
		if r.ID == v.Undo {
			for _, p := range f.Progress(r, now) {
				changed[p.Host] = p.Changed
			}
		}
	}
	var hosts []string
	for _, h := range selected.Hosts {
		unknown := h.State == filter.Silent || h.State == filter.New || h.Outdated
		if (v.Patch != nil && (unknown || h.Behind) || changed[h.Name] && unknown) && v.ChangeOf(h.Name) == "" {
			hosts = append(hosts, h.Name)
		}
	}
	if slices.Sort(hosts); len(hosts) == 0 {
		return nil
	}
	return []view.Omission{{Hosts: hosts, Why: "no current check, or gyrum is too old"}}
}
