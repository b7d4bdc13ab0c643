package fleet

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// reconnects is how long a silent host gets to connect again before a rollout counts it as failed.
const reconnects = 10 * time.Second

// Progress returns what became of an approval on each host that it concerns. For a rollout that has ended, these are the stored results.
func (f *Fleet) Progress(r *Rollout, now time.Time) []approval.Progress {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if stored, has := f.results[r.resultsKey()]; has && r.Record.Ended() {
		return slices.Clone(stored.hosts)
	}
	all := []approval.Progress{}
	for _, h := range f.order {
		if r.includes(h) {
			all = append(all, f.progress(r, h, now))
		}
	}
	for name := range r.targets {
		if f.hosts[name] == nil {
			all = append(all, f.progress(r, &Host{Name: name}, now))
		}
	}
	slices.SortFunc(all, func(a, b approval.Progress) int {
		return cmp.Or(r.waveOf(a.Host)-r.waveOf(b.Host), strings.Compare(a.Host, b.Host))
	})
	return limitLogs(all)
}

// includes reports whether a host is part of the rollout.
func (r *Rollout) includes(h *Host) bool {
	if r.targets[h.Name] != "" {
		return true
	}
	if !r.matches(h) {
		return false
	}
	p, answered := h.answer(r)
	if len(r.Targets) > 0 { // an old host does not know targets, and the record must show what it did
		return answered && p.Result != string(approval.Refused) && p.Result != string(approval.Held)
	}
	return answered || slices.Contains(r.Changes, h.change(r))
}

func (r *Rollout) matches(h *Host) bool {
	return r.Concerns(&filter.Host{Name: h.Name, Roles: h.Roles, Labels: h.Labels, Pool: h.Pool()})
}

// hasTurn reports whether the wave of a host has begun.
func (r *Rollout) hasTurn(h *Host) bool {
	return r.waveOf(h.Name) <= r.Record.Wave && r.Record.State != approval.Waiting
}

// answer returns what the host says about a rollout. Before its turn it cannot have an outcome, with which it could stop or hasten it.
func (h *Host) answer(r *Rollout) (message.Answer, bool) {
	if h.Found == nil {
		return message.Answer{}, false
	}
	for _, a := range h.Found.Approvals {
		if a.ID != r.ID {
			continue
		}
		switch approval.Result(a.Result) {
		case approval.Refused, approval.Held:
			return a, true
		case approval.Began, approval.Good, approval.Failed:
			return a, r.hasTurn(h)
		}
	}
	return message.Answer{}, false
}

func progressOf(h *Host, a message.Answer) approval.Progress {
	good := a.Result == string(approval.Good)
	return approval.Progress{Host: h.Name, Result: approval.Result(a.Result), Since: a.At, Started: a.Started, Why: shortCause(a.Why), Log: a.Log, Changed: good || a.Changed, Unverified: good && a.Verified.IsZero()}
}

// progress combines the answer of a host with what the hub sees of it.
func (f *Fleet) progress(r *Rollout, h *Host, now time.Time) approval.Progress {
	p, silent := approval.Progress{Host: h.Name, Result: approval.Pending, Since: r.Record.Since}, h.silent(now, f)
	a, answered := h.answer(r)
	if answered {
		p = progressOf(h, a)
	} else if silent {
		p.Result = approval.Gone
	}
	if r.Record.Ended() || !r.hasTurn(h) || p.Result.Final() && p.Result != approval.Good {
		return p
	}
	p.Down = r.Patch != nil && answered && silent
	soakEnds := p.Since.Add(r.SoakTime()) // until then, a host may be rebooting
	with := func(result approval.Result, why string) approval.Progress {
		p.Result, p.Why, p.Unverified = result, short(why), false
		return p
	}
	switch {
	case h.Found == nil:
		return with(approval.Failed, "the host was removed from the fleet")
	case r.Patch != nil && !p.Result.Final() && silent && slices.Contains(r.Record.Admitted, h.Name):
		return f.patchProgress(r, h, p, now)
	case p.Result == approval.Gone && h.Pool() != "" && h.silent(r.Begins(r.waveOf(h.Name)), f): // so the change cannot be the cause
		return with(approval.Skipped, "the host left its pool before its turn")
	case now.After(soakEnds) && f.unheard(h, now.Add(-reconnects)):
		return with(approval.Failed, "the host stopped reporting")
	case p.Result == approval.Pending && !r.matches(h):
		return with(approval.Refused, "the host no longer matches "+r.Hosts)
	case p.Result == approval.Pending && r.Undo == "" && r.Patch == nil && h.change(r) == "" && h.upToDate():
		if why := cmp.Or(h.Found.Problem, h.drifted(r)); why != "" {
			return with(approval.Refused, why)
		}
		return with(approval.Skipped, "the host no longer needs the change")
	case p.Result == approval.Pending:
		p.Why = h.Found.Paused
		return p
	case p.Result != approval.Good:
		return p
	}
	if p.Unverified && now.After(later(soakEnds, f.listening).Add(approval.Overdue)) {
		return with(approval.Failed, cmp.Or(h.cannotCheck, "the host sent no check and health result after its soak"))
	}
	p.Unverified = p.Unverified || silent || !h.upToDate() || h.Seen.Before(f.listening)
	return p
}

// upToDate reports whether the host can check itself and the hub has its newest report.
func (h *Host) upToDate() bool { return h.cannotCheck == "" && h.announced <= h.Found.Number }

// drifted describes the first resource of a rollout that differs on the host, or returns "".
func (h *Host) drifted(r *Rollout) string {
	for _, d := range h.differs {
		id := d.of.Resource.ID
		if d.of.Severity == drift.SeverityWarn || !r.Selects(d.of.Resource, d.of.Role) {
			continue
		}
		if len(r.What) == 0 || slices.ContainsFunc(r.What, func(w approval.What) bool { return strings.HasPrefix(w.Text, id+": ") }) {
			return id + " differs: " + cmp.Or(d.of.Blocked, d.of.Reason.Text)
		}
	}
	return ""
}

// change returns the change digest of a part of the host, as the host would compute it. It is empty if there is nothing to do.
func (h *Host) change(r *Rollout) string {
	var digests []string
	drifts := false
	for _, d := range h.differs {
		if d.of.Digest == "" || !r.Selects(d.of.Resource, d.of.Role) {
			continue
		}
		digests, drifts = append(digests, d.of.Digest), drifts || d.of.Severity == drift.SeverityDrift
	}
	if !drifts {
		return ""
	}
	return plan.Together(digests)
}
