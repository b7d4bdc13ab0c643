package member

import (
	"context"
	"encoding/json"
	"slices"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// This file finds out what a rollout has left on the host, so that the hub need not guess it.

// noteAftermath completes the answer of an apply that has just ended or failed. u is an element of
// used.
func (m *Member) noteAftermath(ctx context.Context, used []use, u *use) {
	if isAsBefore := m.noteUndo(ctx, used, u); !isAsBefore || u.Result != string(approval.Failed) {
		return
	}
	if log, err := journal.Read(m.System, m.StateDir, u.Run); err == nil && changedNothing(log) {
		u.Changed, u.Restore = false, ""
	}
}

// noteUndo notes whether an undo would restore anything now, and reports whether its plan shows no
// trace of the apply. An undo that cannot be planned stays on offer, and then says why.
func (m *Member) noteUndo(ctx context.Context, used []use, u *use) (isAsBefore bool) {
	if u.NoUndo = u.Run == "" || u.Undoes != ""; u.NoUndo {
		return false
	}
	plan, _, err := m.planUndo(ctx, used, u.ID)
	u.NoUndo = err == nil && len(plan.Changes) == 0
	return u.NoUndo && len(plan.Lost) == 0
}

// changedNothing reports whether the journal proves that a run has left the host as it was. An
// effect that has failed may be half done, unless the action itself reports that it is not.
func changedNothing(log *journal.Log) bool {
	if log.End == nil || len(log.Damage)+len(log.Interrupted) > 0 {
		return false
	}

	for i, it := range log.Items {
		if len(log.Effects(i)) == 0 {
			continue
		}
		if it.Result == nil || it.Result.Status != drift.Failed {
			return false
		}
		var output struct {
			Changed []string `json:"changed"`
		}
		if json.Unmarshal(it.Result.Output, &output) != nil || output.Changed == nil || len(output.Changed) > 0 {
			return false
		}
	}
	return true
}

// noteBroken updates the services that a failed apply has broken. These are the ones that it has
// changed and that do not work, and those that had crashed when the rollout failed.
func (u *use) noteBroken(now verdict.Snapshot, hasJustFailed bool) {
	var broken []string
	if u.Changed && u.Ongoing {
		for _, f := range verdict.Judge(u.baseline(), now, u.change()).Findings {
			hasCrashed := hasJustFailed && (f.Kind == verdict.Failed || f.Kind == verdict.CrashLoop)
			isKnown := slices.Contains(u.Resources, f.Resource) || slices.Contains(u.Broken, f.Resource)
			if f.Resource != "" && (hasCrashed || isKnown) && !slices.Contains(broken, f.Resource) {
				broken = append(broken, f.Resource)
			}
		}
	}
	u.Broken = broken
}

// isReplaced reports whether a later rollout has changed all resources of this one again.
func (u *use) isReplaced(used []use) bool {
	return len(u.Resources) > 0 && slices.ContainsFunc(used, func(later use) bool {
		isInEffect := later.Changed && later.Undoes == "" && later.Restore != message.RestoreDone
		isKept := func(id string) bool { return !slices.Contains(later.Resources, id) }
		return later.Run > u.Run && isInEffect && !slices.ContainsFunc(u.Resources, isKept)
	})
}
