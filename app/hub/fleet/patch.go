package fleet

import (
	"context"
	"fmt"
	"slices"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/internal/drift"
)

// maxNotes limits the notes on its updates that the hub keeps for a host.
const maxNotes = 10

// updatesIn returns the patch level in a report without its packages, or nil. The counts are both valid or both nil.
func updatesIn(r *message.Report) *drift.Updates {
	u := r.Updates
	if u == nil {
		return nil
	}
	kept := &drift.Updates{Unknown: short(u.Unknown), ListsAt: u.ListsAt, RebootDue: short(u.RebootDue)}
	for _, note := range u.Notes[:min(len(u.Notes), maxNotes)] {
		kept.Notes = append(kept.Notes, short(note))
	}
	if more := len(u.Notes) - maxNotes; more > 0 {
		kept.Notes[maxNotes-1] = fmt.Sprintf("%d more notes are not shown", more+1)
	}
	if u.Pending != nil && u.Security != nil && min(*u.Pending, *u.Security) >= 0 {
		kept.Pending, kept.Security = u.Pending, u.Security
	}
	return kept
}

// patchProgress completes the progress of a silent host whose patch may be under way. It can be rebooting although it has reported nothing.
func (f *Fleet) patchProgress(r *Rollout, h *Host, p approval.Progress, now time.Time) approval.Progress {
	if p.Down = true; f.unheard(h, now) && now.Sub(later(h.Seen, f.listening)) > r.Patch.Timeout() {
		p.Changed = p.Changed || p.Result == approval.Began // it may never report the upgrade that took it down
		p.Result, p.Why = approval.Failed, "the host did not return within "+r.Patch.Timeout().String()
	}
	return p
}

// admit stores a record in which only the admitted hosts have changed, and tells the new ones.
func (w *Watch) admit(ctx context.Context, r *Rollout, next approval.Record) error {
	if err := w.Store.Update(ctx, message.Approvals, r.ID, next, r.Revision); err != nil {
		return err
	}
	for _, host := range next.Admitted {
		if !slices.Contains(r.Record.Admitted, host) {
			w.TellHost(host)
		}
	}
	return nil
}
