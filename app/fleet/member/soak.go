package member

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
)

// The shortest and the longest time between two health checks during a rollout.
const minProbe, maxProbe = 2 * time.Second, 30 * time.Second

// watched reports whether a good result can still become a failure.
func (u *use) watched(now time.Time) bool {
	return u.Result == string(approval.Good) && now.Before(u.Until) && (u.Verified.IsZero() || !u.Ended)
}

// active reports whether the next check can change the answer.
func (u *use) active(now time.Time) bool {
	return u.Result == string(approval.Began) || u.watched(now) || u.Ongoing || u.Restore == message.RestoreRunning
}

// answers updates what became of the approvals with the result of a check against the catalog with this digest. recorded is nil unless
// the check covered everything.
func (m *Member) answers(ctx context.Context, catalog string, items []drift.Item, recorded *tape.Tape) ([]message.Answer, error) {
	m.usedMu.Lock()
	defer m.usedMu.Unlock()
	used, err := m.used()
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(used, func(u use) bool { return u.active(time.Now()) }) && !m.Applying() {
		if err := m.judge(ctx, used, catalog, items, recorded); err != nil {
			return nil, err
		}
		signal(m.judged)
	}
	answers := make([]message.Answer, len(used))
	for i, u := range used {
		answers[i] = u.Answer
		answers[i].NoUndo = u.NoUndo || u.Run != "" && u.isReplaced(used)
	}
	return answers, nil
}

// judge updates and stores the active answers. A failure is final.
func (m *Member) judge(ctx context.Context, used []use, catalog string, items []drift.Item, recorded *tape.Tape) error {
	h, unknown := m.health(ctx)
	if unknown != nil {
		m.Log(unknown.Error())
	}
	for i := range used {
		u, items, catalog, h, unknown := &used[i], items, catalog, h, unknown
		before, wasOngoing := u.Result, u.Ongoing
		if u.Undoes != "" && u.watched(time.Now()) { // the host has to stay as it was before that rollout, whatever the catalog says
			items, catalog = nil, u.Catalog
			if plan, _, err := m.planUndo(ctx, used, u.Undoes); err != nil {
				unknown = err
			} else {
				items = itemsOf(plan)
			}
		}
		if u.Patch != nil && catalog != u.Catalog && (u.Ongoing || !u.Verified.IsZero()) {
			items = nil // what a later catalog wants says nothing about the patch
		}
		switch {
		case u.Result == string(approval.Began) && u.Patch != nil:
			problem := u.drifted(items, catalog)
			if unknown != nil {
				problem = unknown.Error()
			}
			if ctx.Err() == nil { // the patch may be restarting the agent
				m.finishPatch(ctx, u, h, problem, recorded)
			}
		case u.Result == string(approval.Began): // items may be older than the apply, so only later checks count
			again := func() verdict.Snapshot { // h may have seen the apply halfway
				h, unknown = m.health(ctx)
				return h
			}
			if err := m.finish(u, again); err != nil {
				return err
			}
		case u.Ongoing:
			u.Ongoing = unknown != nil || u.unhealthy(h) != "" || u.drifted(items, catalog) != ""
		case !u.watched(time.Now()):
		case u.unhealthy(h) != "":
			u.fail(u.unhealthy(h))
		case u.drifted(items, catalog) != "" && catalog != u.Catalog:
			if !u.Ended { // the result cannot be verified, but nothing says that the host is broken
				u.fail("a new catalog arrived during the rollout, and " + u.drifted(items, catalog))
			}
			u.Ongoing, u.Until = false, time.Time{}
		case u.drifted(items, catalog) != "":
			u.fail(u.drifted(items, catalog))
		case u.Verified.IsZero() && unknown == nil && recorded != nil && !recorded.Header.RecordedAt.Before(u.SoakEnds):
			u.Verified = time.Now().UTC()
		}
		if u.Result != before {
			m.noteAftermath(ctx, used, u)
		} else if wasOngoing { // a person may be repairing the host
			m.noteUndo(ctx, used, u)
		}
		if unknown == nil {
			u.noteBroken(h, u.Result != before)
		}
		if u.Result != before && u.Result == string(approval.Failed) {
			u.Log = cmp.Or(m.failureLog(ctx, u.Why), m.actionOutput(u.Run))
		}
		if u.Undoes != "" && u.Result != before {
			noteUndone(used, u)
			if undone := find(used, u.Undoes); undone != nil {
				m.noteUndo(ctx, used, undone)
			}
		}
		if u.Restore == message.RestoreRunning {
			m.restore(ctx, used, u, catalog)
		}
	}
	return state.UsedApprovals.Write(state.OS, string(m.folder), used)
}

func (u *use) fail(why string) {
	u.Result, u.Why, u.At, u.Ongoing = string(approval.Failed), why, time.Now().UTC(), true
	if u.OnFailure != nil && u.Changed {
		u.Restore = message.RestoreRunning
	}
}

// finish reads from the journal how an apply has ended, and starts the soak. It calls examine only after that end.
func (m *Member) finish(u *use, examine func() verdict.Snapshot) error {
	if m.isApplyProcessRunning() { // it may be about to undo its run
		return nil
	}

	runs, err := journal.List(m.System, m.StateDir)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(runs, func(r journal.Summary) bool { return r.Confirmed.Approval == u.ID && r.RunID > u.Previous })
	if at < 0 {
		if time.Since(u.At) >= begins {
			u.fail("the apply did not start; see journalctl -u 'gyrum-*@*' on the host")
		}
		return nil
	}
	if runs[at].ExitCode == nil && m.Applying() {
		return nil
	}
	u.Run, u.Changed = runs[at].RunID, runs[at].Executed+runs[at].Interrupted > 0
	log, err := journal.Read(m.System, m.StateDir, u.Run)
	if err != nil {
		u.fail(err.Error())
		return nil
	}
	if m.failIfUndone(u, log, runs) {
		return nil
	}

	h := examine()
	if why := cmp.Or(applyFailure(log), u.unhealthy(h)); why != "" {
		u.fail(why)
		return nil
	}
	u.Result, u.At, u.Baseline = string(approval.Good), time.Now().UTC(), new(u.baseline().Settled(h))
	if !u.Until.IsZero() { // otherwise an older agent began the apply
		u.SoakEnds = u.At.Add(u.Soak + time.Second).Truncate(time.Second) // tapes record whole seconds
	}
	return nil
}

// applyFailure returns why an apply failed, or "". Items that were blocked from the start are not part of an approval.
func applyFailure(log *journal.Log) string {
	if log.End == nil {
		return "the apply was interrupted"
	}
	if log.End.ExitCode == drift.ExitOK {
		return ""
	}
	blocked, skipped := false, ""
	for _, it := range log.Items {
		switch {
		case it.Result == nil || it.Result.Status == drift.Skipped:
			skipped = cmp.Or(skipped, it.Resource.ID+" was not applied")
		case it.Result.Status == drift.Failed:
			// A line of the unit's log must not read as an argument of the command that the line before recommends.
			// The hub's pages split the text at these marks again.
			return it.Resource.ID + ": " + strings.Join(strings.Fields(strings.ReplaceAll(strings.TrimSpace(it.Result.Error), "\n", " // ")), " ")
		case it.Result.Status == drift.Blocked:
			blocked = true
		}
	}
	if why := cmp.Or(log.End.Error, skipped); why != "" {
		return why
	}
	if log.After != nil {
		for _, it := range log.After.Items {
			if it.Severity == drift.SeverityDrift || it.Severity == drift.SeverityError && !blocked {
				return it.Resource.ID + " is not as declared after the apply: " + cmp.Or(it.Blocked, it.Reason.Text)
			}
		}
	}
	if blocked {
		return ""
	}
	return "the host is not as declared after the apply"
}

// watch requests a check when a soak ends or the health of a soaking host gets worse. It needs no hub, and sleeps between rollouts.
func (m *Member) watch(ctx context.Context) {
	for {
		var due <-chan time.Time
		if wait := m.nextProbe(); wait > 0 {
			due = time.After(wait)
		}
		select {
		case <-ctx.Done():
			return
		case <-m.judged:
		case <-due:
			if m.needsCheck(ctx) {
				m.please("a rollout needs the state of this host")
			}
		}
	}
}

// nextProbe returns how long watch may sleep, or 0 if there is nothing to watch.
func (m *Member) nextProbe() (wait time.Duration) {
	used, _ := m.used() // each check logs the error
	for _, u := range used {
		if u.Result != string(approval.Began) && !u.restoring() && !u.watched(time.Now()) {
			continue
		}
		wait = min(cmp.Or(wait, maxProbe), max(u.Soak/4, minProbe))
		if u.Result == string(approval.Began) { // other hosts wait for this one
			wait = min(wait, minProbe)
		}
		if left := time.Until(u.SoakEnds); left > 0 {
			wait = min(wait, left)
		}
	}
	return wait
}

// needsCheck reports whether a check would change an answer.
func (m *Member) needsCheck(ctx context.Context) bool {
	used, _ := m.used() // each check logs the error
	now := time.Now()
	return !m.Applying() && slices.ContainsFunc(used, func(u use) bool {
		if !u.watched(now) {
			return u.Result == string(approval.Began) && !m.patchWaits(&u) || u.restoring()
		}
		if u.Verified.IsZero() && !now.Before(u.SoakEnds) {
			return true
		}
		h, _ := m.health(ctx) // unknown health verifies nothing, see judge
		return u.unhealthy(h) != ""
	})
}

// noteEnded ends the watch for rollouts that are over.
func (m *Member) noteEnded(ctx context.Context, link Link) error {
	used, err := m.used()
	if err != nil {
		return err
	}
	for _, u := range used {
		if u.Ended || !u.active(time.Now()) {
			continue
		}
		record, err := m.record(ctx, link, u.ID)
		if err == nil && record != nil && record.Ended() {
			err = m.update(func(used []use) []use {
				if i := slices.IndexFunc(used, func(other use) bool { return other.ID == u.ID }); i >= 0 && used[i].end(record) {
					m.please("a rollout has ended")
				}
				return used
			})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// end notes that the rollout is over, and reports whether that changes the answer. What the host noticed after the rollout was done,
// and before it heard so, is ordinary drift.
func (u *use) end(r *approval.Record) bool {
	late := u.Ongoing && r.State == approval.Done && !u.Verified.IsZero() && !u.At.Before(r.Since)
	u.Ended, u.Ongoing = true, u.Ongoing && !late
	return late
}
