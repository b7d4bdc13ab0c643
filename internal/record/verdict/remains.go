package verdict

import (
	"slices"
	"time"
)

// Remaining returns those findings of an earlier verdict that a host still has.
func Remaining(findings []Finding, now Snapshot) []Finding {
	return slices.DeleteFunc(slices.Clone(findings), func(f Finding) bool { return !now.stillHas(f) })
}

func (s Snapshot) stillHas(f Finding) bool {
	if s.Unanswered() != "" {
		return true
	}
	switch {
	case f.Kind == NameServers:
		return s.Resolver < f.Resolver
	case f.Kind == Drift:
		return slices.ContainsFunc(s.Findings, f.isDriftOfSameResource)
	case f.isOutage() || f.Kind == Restarted:
		return s.isUnwell(f)
	}
	return slices.ContainsFunc(s.Findings, f.same)
}

// isUnwell reports whether the unit of a finding is down, or is only between two of its failures.
func (s Snapshot) isUnwell(f Finding) bool {
	unit := s.Units[f.Subject]
	if unit.Stopped {
		return false
	}
	if slices.ContainsFunc(s.Findings, f.isOutageOfSameUnit) {
		return true
	}
	if unit.Resource != "" && unit.Inactive && !unit.Job {
		return true
	}
	history := s.History[f.Subject]
	if unit.Job {
		ended := history.filter(Run.hasEnded)
		return len(ended) > 0 && ended[len(ended)-1].hasFailed()
	}
	exit, exited := history.LastExit()
	return unit.Restarts > 0 && exited && exit.hasFailed() && !history.hasOutlasted(exit, s.At)
}

// hasOutlasted reports whether the present run has lasted much longer than one that has ended.
func (h History) hasOutlasted(exit Run, now time.Time) bool {
	present := h[len(h)-1]
	if present.hasEnded() {
		return false
	}
	observed := Service{Phase: Running, Age: present.lifetime(now), Last: exit.exit()}
	return Stays(observed, AfterFailures).Outlook == StaysUp
}
