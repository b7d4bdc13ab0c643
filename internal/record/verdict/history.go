package verdict

import (
	"slices"
	"time"
)

// Run is one invocation of a unit, as the system journal records it.
type Run struct {
	Start time.Time `json:"start"`
	// End is zero while the run lasts.
	End time.Time `json:"end,omitzero"`
	// Failure is systemd's result, such as exit-code. It is empty for a clean exit.
	Failure string `json:"failure,omitempty"`
	// Restarted is set if the run ended by itself, and systemd has restarted the unit or is about to.
	Restarted bool `json:"restarted,omitempty"`
}

// History has the latest runs of a unit, the oldest first.
type History []Run

func (r Run) hasEnded() bool { return !r.End.IsZero() }

func (r Run) hasFailed() bool { return r.Failure != "" }

// lifetime returns how long the run had lasted at a time.
func (r Run) lifetime(at time.Time) time.Duration {
	if r.hasEnded() && r.End.Before(at) {
		return r.End.Sub(r.Start)
	}
	return at.Sub(r.Start)
}

func (r Run) duration() time.Duration { return r.End.Sub(r.Start) }

func (r Run) exit() Exit { return Exit{Lasted: r.duration(), Failure: r.Failure} }

func (h History) filter(keep func(Run) bool) History {
	return slices.DeleteFunc(slices.Clone(h), func(r Run) bool { return !keep(r) })
}

func (h History) begunBefore(t time.Time) History {
	return h.filter(func(r Run) bool { return r.Start.Before(t) })
}

func (h History) since(t time.Time) History {
	return h.filter(func(r Run) bool { return !r.Start.Before(t) })
}

func (h History) endedBefore(t time.Time) History {
	return h.filter(func(r Run) bool { return r.hasEnded() && r.End.Before(t) })
}

// exitsSince returns the runs that have ended by themselves, and were restarted, since a time.
func (h History) exitsSince(t time.Time) History {
	return h.filter(func(r Run) bool { return r.Restarted && !r.End.Before(t) })
}

func (h History) recent() History { return h[max(0, len(h)-recentRuns):] }

// LastExit returns the latest run that has ended by itself and was restarted, and whether there is one.
func (h History) LastExit() (Run, bool) {
	exits := h.exitsSince(time.Time{})
	if len(exits) == 0 {
		return Run{}, false
	}
	return exits[len(exits)-1], true
}

// LastEnd returns how the latest run that is over has ended. Without such a run, the result is no failure.
func (h History) LastEnd() Exit {
	ended := h.filter(Run.hasEnded)
	if len(ended) == 0 {
		return Exit{}
	}
	return ended[len(ended)-1].exit()
}

// startsRapidly reports whether the last two starts were so close that the unit cannot have paused in between.
func (h History) startsRapidly() bool {
	if len(h) < 2 {
		return false
	}
	last := h[len(h)-1]
	previous := h[len(h)-2]
	return previous.Restarted && last.Start.Sub(previous.Start) < ShortestWork
}

// precedents returns the durations of the runs that ended like this exit before a change. It returns none if the service had left that
// habit behind, which a much longer run shows: a crash loop that was repaired last week excuses nothing.
func (h History) precedents(exit Run, change time.Time) []time.Duration {
	var durations []time.Duration
	var longestSince time.Duration
	for _, r := range slices.Backward(h.begunBefore(change).recent()) {
		alike := r.Restarted && r.End.Before(change) && r.Failure == exit.Failure
		if !alike {
			longestSince = max(longestSince, r.lifetime(change))
			continue
		}
		if longestSince <= tolerance*r.duration() {
			durations = append(durations, r.duration())
		}
	}
	return durations
}

// isUsual reports whether an exit after a change is one that the service would have had anyway.
func (h History) isUsual(exit Run, change time.Time) bool {
	precedents := h.precedents(exit, change)
	if len(precedents) < exit.precedentsNeeded() || exit.duration() < ShortestWork {
		return false
	}
	if len(precedents) > 0 {
		return tolerance*exit.duration() >= min(slices.Min(precedents), longRun)
	}
	isNewService := len(h.begunBefore(change)) == 0
	return isNewService || exit.duration() >= longRun
}

// EndedAsUsual reports whether the last run that has ended did so after a change, and like earlier ones before it.
func (h History) EndedAsUsual(change time.Time) bool {
	ended := h.filter(Run.hasEnded)
	if len(ended) == 0 {
		return false
	}
	last := ended[len(ended)-1]
	return last.End.After(change) && len(h.precedents(last, change)) > 0 && h.isUsual(last, change)
}

// EndedAsPlanned reports whether the last run that has ended had worked, and then exited cleanly or reached its time limit.
func (h History) EndedAsPlanned() bool {
	last := h.LastEnd()
	return last.AsPlanned() && last.Lasted >= ShortestWork
}

// precedentsNeeded returns how often a service must have ended like this before that is usual.
func (r Run) precedentsNeeded() int {
	switch r.Failure {
	case "":
		return 0
	case "timeout": // RuntimeMaxSec=
		return 1
	}
	return 2
}

// unusualExits returns the exits since a time that the history before a change does not explain.
func (h History) unusualExits(since, change time.Time) History {
	return h.exitsSince(since).filter(func(exit Run) bool { return !h.isUsual(exit, change) })
}

// failsAsUsual reports whether a job had failed at its last run before a change, or fails now and then and no more often than it did.
func (h History) failsAsUsual(change time.Time) bool {
	earlier := h.endedBefore(change).recent()
	if len(earlier) == 0 {
		return false
	}
	if earlier[len(earlier)-1].hasFailed() {
		return true
	}
	usual := earlier.failureStreaks()
	if len(usual) < 2 { // a single episode was a fault that somebody has repaired
		return false
	}
	all := h.filter(Run.hasEnded).failureStreaks()
	return all[len(all)-1] <= slices.Max(usual)
}

// failureStreaks returns the length of each row of failed runs.
func (h History) failureStreaks() []int {
	var streaks []int
	for i, r := range h {
		if !r.hasFailed() {
			continue
		}
		if i == 0 || !h[i-1].hasFailed() {
			streaks = append(streaks, 0)
		}
		streaks[len(streaks)-1]++
	}
	return streaks
}
