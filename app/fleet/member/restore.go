package member

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
)

// restoration is the permission of a failed host to undo its own apply, with the progress of that.
type restoration struct {
	People []string `json:"people"`
	// Files identifies the release of the apply, with the custom types that an undo would run.
	Files string `json:"files,omitempty"`
	// Open is set once the hub has said, after the failure, that the rollout was not done.
	Open    bool      `json:"open,omitempty"`
	Started time.Time `json:"started,omitzero"`
}

// restoring reports whether the host is undoing its failed apply, or is about to. A host that fails during its soak needs no hub, which
// the change may have cut off. After its soak, the rollout may be done and the approval with it, so it has to ask.
func (u *use) restoring() bool {
	return u.Restore == message.RestoreRunning && (u.Verified.IsZero() || u.OnFailure.Open)
}

func (m *Member) installedFiles() string {
	var has installed
	_, _ = state.Release.Read(state.OS, string(m.folder), &has) // install reports the error
	return has.Files
}

// busy reports whether an apply runs, or its unit may be starting.
func (m *Member) busy(used []use) bool {
	return m.Applying() || slices.ContainsFunc(used, func(u use) bool { return u.Result == string(approval.Began) || u.restoring() })
}

// restore starts or finishes the undo of u, which is an element of used.
func (m *Member) restore(ctx context.Context, used []use, u *use, catalog string) {
	var err error
	switch {
	case !u.restoring():
		m.happened(func(n *news) { n.read = true })
	case u.OnFailure.Started.IsZero():
		err = m.startRestore(ctx, used, u, catalog)
	default:
		err = m.finishRestore(ctx, u)
	}
	if err != nil {
		u.Restore, u.RestoreNote = message.RestoreFailed, err.Error()
	}
}

// startRestore starts the undo, unless it could do more than revert the approved change.
func (m *Member) startRestore(ctx context.Context, used []use, u *use, catalog string) error {
	site, err := m.site()
	if err != nil {
		return err
	}
	runs, err := journal.List(m.System, m.StateDir)
	switch {
	case err != nil:
		return err
	case catalog != u.Catalog || m.installedFiles() != u.OnFailure.Files: // otherwise a publisher alone could provoke the failure
		return errors.New("a new catalog arrived during the rollout")
	case site.Now.After(u.Until):
		return errors.New("the approval has expired")
	case site.Now.Before(site.Frozen):
		return errors.New("the host is paused or frozen")
	case slices.ContainsFunc(runs, func(r journal.Summary) bool { return r.RunID > u.Run && r.Executed+r.Interrupted > 0 }):
		return errors.New("another apply has changed the host since")
	}
	plan, _, err := m.planUndo(ctx, used, u.ID)
	switch {
	case err != nil:
		return err
	case len(plan.Later) > 0:
		return errors.New("changed again since the apply: " + strings.Join(plan.Later, ", "))
	case len(plan.Changes) == 0 && len(plan.Lost) > 0:
		return errors.New(strings.Join(plan.Lost, "; "))
	case len(plan.Changes) == 0:
		return errors.New("the apply left nothing to undo")
	}
	u.OnFailure.Started, u.RestoreNote = site.Now, exceptions(plan)
	if err := state.UsedApprovals.Write(state.OS, string(m.folder), used); err != nil {
		return err
	}
	m.Log("undoing the failed apply of rollout " + u.ID)
	return m.Undo(ctx, u.Run, u.ID, u.OnFailure.People)
}

// finishRestore reads from the journal how the undo has ended, if it has.
func (m *Member) finishRestore(ctx context.Context, u *use) error {
	undo := use{Answer: message.Answer{ID: u.ID, At: u.OnFailure.Started}, Previous: u.Run}
	if err := m.finish(&undo, func() verdict.Snapshot { return verdict.Snapshot{} }); err != nil || undo.Result == "" {
		return err
	}
	after, err := m.health(ctx)
	if err != nil {
		m.Log(err.Error()) // the next check decides
		return nil
	}
	u.Baseline = new(u.baseline().Settled(after)) // the failure has caused the restarts
	if why := cmp.Or(undo.Why, u.unhealthy(after)); why != "" {
		return errors.New(why)
	}
	u.Restore, u.Ongoing = message.RestoreDone, false
	return nil
}

// permitRestores asks the hub about the rollouts on which this host has failed after its soak.
func (m *Member) permitRestores(ctx context.Context, link Link) error {
	used, err := m.used()
	if err != nil {
		return err
	}
	for _, waiting := range used {
		if waiting.Restore != message.RestoreRunning || waiting.restoring() {
			continue
		}
		record, err := m.record(ctx, link, waiting.ID)
		if err != nil {
			return err
		}
		if err := m.update(func(used []use) []use {
			if u := find(used, waiting.ID); u != nil {
				if u.OnFailure.Open = record != nil && record.State != approval.Done; !u.OnFailure.Open {
					u.Restore = ""
				}
			}
			return used
		}); err != nil {
			return err
		}
		m.please("a rollout has failed on this host")
	}
	return nil
}
