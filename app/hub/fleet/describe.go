package fleet

import (
	"cmp"
	"slices"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/util/compat"
)

// Describe returns a rollout with its results, and with what is true of its hosts now. It lacks the
// people, whom only the signers can name.
func (f *Fleet) Describe(r *Rollout, now time.Time) view.Rollout {
	v := view.Rollout{ID: r.ID, Record: r.Record, Text: r.Text, People: []string{}}
	v.Progress, v.Restored, v.LeftOut = f.Progress(r, now), f.Restored(r), f.LeftOut(r.ID)
	v.SetTimes(r.Since)

	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, p := range v.Progress {
		if h := f.hosts[p.Host]; h != nil && h.isCurrent(now, f) {
			h.addAftermath(r, &v)
		}
	}
	v.CanUndo = v.CanUndo && r.Record.Ended() && r.Undo == "" && !f.isBeingUndone(r)
	v.WaitsAgain = v.WaitsAgain && v.Undone()
	if r.Record.State == approval.Waiting {
		v.Obstacle = f.signatureObstacle(r, now)
	}
	return v
}

// isCurrent reports whether the hub has a report that the host has not replaced, and still hears it.
func (h *Host) isCurrent(now time.Time, f *Fleet) bool {
	return h.Found != nil && !h.silent(now, f) && !h.lacksReport(f)
}

// addAftermath adds what the host's current report says about a rollout.
func (h *Host) addAftermath(r *Rollout, v *view.Rollout) {
	v.WaitsAgain = v.WaitsAgain || slices.ContainsFunc(h.differs, func(d difference) bool {
		return len(d.of.BecauseOf) == 0 && v.Includes(d.of.Change) // other changes cause the same restart
	})

	a, answered := h.answer(r)
	if !answered {
		return
	}
	isRestored := a.Restore == message.RestoreDone || a.Restore == message.RestoreRunning
	if progressOf(h, a).Changed && !a.NoUndo && !isRestored && !compat.IsOutdated(h.Found.Gyrum) {
		v.CanUndo = true
	}

	hasLaterCatalog := h.Release != nil && h.Release.At.After(later(r.Since, a.Started)) // it may be the fix
	if !a.Ongoing || hasLaterCatalog {
		return
	}
	for _, d := range h.differs {
		if id := d.of.Resource.ID; slices.Contains(a.Broken, id) {
			if v.Broken == nil {
				v.Broken = map[string][]string{}
			}
			v.Broken[id] = append(v.Broken[id], h.Name)
		}
	}
}

// isBeingUndone reports whether an undo of a rollout runs or waits for signatures.
func (f *Fleet) isBeingUndone(r *Rollout) bool {
	for _, other := range f.rollouts {
		if other.Undo == r.ID && !other.Record.Ended() {
			return true
		}
	}
	return false
}

// signatureObstacle returns why a further signature of a waiting approval would be refused, or "".
func (f *Fleet) signatureObstacle(r *Rollout, now time.Time) string {
	first := ""
	for name, change := range r.targets {
		h := f.hosts[name]
		isAsSigned := h != nil && h.isCurrent(now, f) && (r.Undo != "" || h.change(r) == change)
		if r.Patch == nil && !isAsSigned { // a patch names its versions, so no host is asked
			first = min(cmp.Or(first, name), name)
		}
	}
	if first != "" && !r.ForNoHost() {
		return first + " is silent or has another plan now"
	}

	for _, other := range f.rollouts {
		if other.Record.State == approval.Running && r.Conflict(&other.Text) != nil {
			first = max(first, other.ID)
		}
	}
	if f.rollouts[first] != nil {
		return "rollout " + first + " already makes this change"
	}
	return ""
}

// Current returns the rollouts that need attention, the newest first: the open ones, the stopped
// ones that have left a change pending or a host in trouble, and the undone ones whose change waits
// again. Only the newest rollout of a change or a host counts.
func (f *Fleet) Current(v *view.Fleet, now time.Time) (current []*Rollout) {
	pending, troubled := map[string]bool{}, map[string]bool{}
	for i := range v.Changes {
		if c := &v.Changes[i]; !v.Follows(c) { // other changes cause the same restart
			pending[c.Digest] = true
		}
	}
	for _, h := range v.Hosts {
		if h.State == filter.Error || h.State == filter.Silent || h.Stale != "" {
			troubled[h.Name] = true
		}
	}

	isNewestPatch := true
	for _, r := range f.Rollouts() {
		isPending := r.Undo == "" && takeChanges(pending, r)
		isUnresolved := len(troubled) > 0 && takeHosts(troubled, f.Progress(r, now))
		if r.Patch != nil && isNewestPatch {
			isNewestPatch = false
			isUnresolved = isUnresolved || unpatched(v, f.Progress(r, now))
		}

		switch {
		case r.Record.State == approval.Stopped && !isPending && !isUnresolved:
		case r.Record.State == approval.Done && (!isPending || !f.Describe(r, now).WaitsAgain):
		default:
			current = append(current, r)
		}
	}
	return current
}

// takeChanges removes the changes of a rollout from a set, and reports whether it had any.
func takeChanges(pending map[string]bool, r *Rollout) (had bool) {
	for _, what := range r.What {
		had = had || pending[what.Digest]
		delete(pending, what.Digest)
	}
	return had
}

// takeHosts removes the hosts that have changed or failed from a set, and reports whether it had
// one that has failed.
func takeHosts(troubled map[string]bool, hosts []approval.Progress) (hadFailed bool) {
	for _, p := range hosts {
		if failed := p.Result == approval.Failed; failed || p.Changed {
			hadFailed = hadFailed || failed && troubled[p.Host]
			delete(troubled, p.Host)
		}
	}
	return hadFailed
}

// unpatched reports whether a host on which a patch has failed still has updates or needs a reboot.
func unpatched(v *view.Fleet, hosts []approval.Progress) bool {
	return slices.ContainsFunc(hosts, func(p approval.Progress) bool {
		return p.Result == approval.Failed && slices.ContainsFunc(v.Hosts, func(h view.Host) bool {
			u := h.Updates
			return h.Name == p.Host && (u == nil || u.Pending == nil || *u.Pending > 0 || u.RebootDue != "")
		})
	})
}

// HasOnlyFailedIn reports whether the failure of a rollout is all that the note of a host says.
func (f *Fleet) HasOnlyFailedIn(rollout, host string, now time.Time) bool {
	h, row, _ := f.Host(host, now)
	if h.Found == nil || row.Note != h.Found.Failure {
		return false
	}
	a, has := ongoingFailure(h.Found.Approvals)
	return has && a.ID == rollout
}
