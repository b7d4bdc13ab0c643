package member

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/record/state"
)

// This file has the undo that an approved apply makes by itself, as a local one would. restore.go
// has the undo that the agent starts after any other failure.

// BeginApply is for the process that applies an approval. It returns the undo_on that the agent has
// found in the signed text, which may be empty. The agent judges the apply only after end, because
// the journal's lock is free between an apply and its undo.
func BeginApply(stateDir, approval string) (undoOn string, end func() error, err error) {
	dir := string(folderOf(stateDir))
	var used []use
	if _, err := state.UsedApprovals.Read(state.OS, dir, &used); err != nil {
		return "", nil, err
	}

	if u := find(used, approval); u != nil {
		undoOn = u.UndoOn
	}
	return undoOn, state.LockDir(dir), nil
}

// isApplyProcessRunning reports whether a process is between BeginApply and its end.
func (m *Member) isApplyProcessRunning() bool {
	lock, err := state.Lock(string(m.folder), state.Shared|state.NoWait)
	if err == nil {
		_ = state.Unlock(lock) // it is closed in any case
	}
	return errors.Is(err, state.ErrLocked)
}

// failIfUndone reports whether the apply with this log has begun to undo itself. It is then a
// failure, however well the host is now, and finishRestore judges the undo.
func (m *Member) failIfUndone(u *use, log *journal.Log, runs []journal.Summary) bool {
	follows := func(r journal.Summary) bool { return r.Confirmed.Approval == u.ID && r.RunID > u.Run }
	at := slices.IndexFunc(runs, follows)
	if at < 0 {
		return false
	}
	undo, err := journal.Read(m.System, m.StateDir, runs[at].RunID)
	if err != nil || undo.Start == nil || undo.Start.Origin.Undoes != u.Run {
		return false
	}

	u.fail(cmp.Or(applyFailure(log), harmOf(log)))
	u.OnFailure = &restoration{Started: runs[at].StartedAt}
	u.Restore = message.RestoreRunning
	u.RestoreNote = leftBy(undo.Start.Origin)
	return true
}

// harmOf returns what an apply has broken although all its actions have succeeded.
func harmOf(log *journal.Log) string {
	if log.After != nil && len(log.After.Broken()) > 0 {
		return log.After.Broken()[0].Text
	}
	return "the apply has brought a service down"
}

// leftBy says what an undo has left as it is.
func leftBy(undo journal.Origin) string {
	var left []string
	for _, id := range undo.Revoked {
		left = append(left, "the revoked "+id)
	}
	if undo.Incomplete {
		left = append(left, "what no undo can restore")
	}

	if len(left) == 0 {
		return ""
	}
	return "except " + strings.Join(left, "; ")
}
