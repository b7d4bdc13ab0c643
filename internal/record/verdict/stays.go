package verdict

import (
	"cmp"
	"strings"
	"time"
)

// Phase is where a service is in its cycle of runs.
type Phase int

// The phases. A Pausing service has exited, and its supervisor will start it again.
const (
	Ended Phase = iota
	Starting
	Running
	Ending
	Pausing
)

// PhaseOf returns the phase for systemd's ActiveState and SubState.
func PhaseOf(activeState, subState string) Phase {
	if strings.HasPrefix(subState, "auto-restart") {
		return Pausing
	}
	switch activeState {
	case "activating":
		return Starting
	case "active", "reloading", "refreshing":
		return Running
	case "deactivating":
		return Ending
	}
	return Ended
}

// Exit is the end of a run.
type Exit struct {
	// Lasted is the length of the run, and Ago the time since its end.
	Lasted, Ago time.Duration
	// Failure is as that of a Run.
	Failure string
}

// FailureOf returns the failure for systemd's Result. A missing result is no success.
func FailureOf(result string) string {
	if result == "success" {
		return ""
	}
	return cmp.Or(result, "unknown")
}

// AsPlanned reports whether the service has exited cleanly, or has reached its RuntimeMaxSec=.
func (e Exit) AsPlanned() bool { return e.Failure == "" || e.Failure == "timeout" }

// Service is what a caller has observed of a service, whatever supervises it. The caller may leave out what its occasion does not use.
type Service struct {
	Phase Phase
	// Age is how long the present run is known to have worked. Watched is how long the caller has been asking.
	Age, Watched time.Duration
	// Unhealthy is set if the present run fails its probe. Overdue is set if the service's own timeout for coming up is over.
	Unhealthy, Overdue bool
	// Restarts counts all automatic restarts. Replaced is set if the run that the caller watches is no longer the present one.
	Restarts int
	Replaced bool
	// Last is the latest exit, and RestartDelay the pause after an exit.
	Last         Exit
	RestartDelay time.Duration
	// Runs may explain an exit as the service's habit. Changed is when the caller started or changed the service.
	Runs    History
	Changed time.Time
	// Declared is set if the catalog says that the service runs.
	Declared bool
	// IsSuccessor is set if it has just taken the place of another service.
	IsSuccessor bool
}

// endedAsUsual reports whether the service has exited since the change, and that is no harm. A
// successor has no habit yet: it may recycle, and its earlier crashes were failed attempts.
func (s Service) endedAsUsual() bool {
	if s.IsSuccessor {
		return s.Runs.since(s.Changed).EndedAsPlanned()
	}
	return s.Runs.EndedAsUsual(s.Changed)
}

// Outlook is whether a service stays up.
type Outlook int

// The outlooks. The zero value is not good news.
const (
	MustWait Outlook = iota
	StaysUp
	Loops
	IsDown
)

// Answer is the result of Stays.
type Answer struct {
	Outlook Outlook
	// Wait is the time after which a limit will decide an open question. It is zero if only the service's own timeout will.
	Wait time.Duration
	// Recycled is set if the service has exited as it always does.
	Recycled bool
}

// Fails reports whether the service is down or in a loop.
func (a Answer) Fails() bool { return a.Outlook == Loops || a.Outlook == IsDown }

// Stays answers whether a service stays up. It asks nothing and reads no clock: the caller observes, and sleeps while it must wait.
func Stays(s Service, on Occasion) Answer {
	l := occasions[on]
	return l.rule(l, s)
}

// mustNotExit is the rule for a run that has to prove itself. Any exit counts, except the service's usual one.
func (l limits) mustNotExit(s Service) Answer {
	switch {
	case s.endedAsUsual():
		return l.afterUsualExit(s)
	case s.Phase == Starting:
		return untilOverdue(s)
	case s.Phase != Running:
		return Answer{Outlook: IsDown}
	case s.Replaced:
		return Answer{Outlook: Loops}
	case s.Unhealthy:
		return untilOverdue(s)
	case s.Restarts < l.suspectFrom:
		return Answer{Outlook: StaysUp}
	}
	return l.untilProven(s)
}

// afterUsualExit accepts a worker that was healthy until its end. Otherwise its next run must pass the probe.
func (l limits) afterUsualExit(s Service) Answer {
	if l.needsProbe && s.Age == 0 {
		return Answer{Outlook: MustWait, Recycled: true}
	}
	return Answer{Outlook: StaysUp, Recycled: true}
}

func untilOverdue(s Service) Answer {
	if s.Overdue {
		return Answer{Outlook: IsDown}
	}
	return Answer{Outlook: MustWait}
}

// untilProven waits until the present run is old enough.
func (l limits) untilProven(s Service) Answer {
	proof := max(l.proof, min(l.factor*s.Last.Lasted+l.margin, l.longestProof))
	if s.Age >= proof {
		return Answer{Outlook: StaysUp}
	}
	return Answer{Outlook: MustWait, Wait: proof - s.Age}
}

// mayRestart is the rule for a service that is found between two runs. Its restart is awaited unless it is far off or part of a loop.
func (l limits) mayRestart(s Service) Answer {
	left := l.patience - s.Last.Ago
	failsOften := !s.Last.AsPlanned() && s.Restarts >= l.suspectFrom && s.Last.Lasted < l.longestProof
	switch {
	case s.Phase == Running && s.Last.AsPlanned():
		return Answer{Outlook: StaysUp}
	case s.Phase == Running:
		return l.untilProven(s)
	case s.Phase == Ended || left <= 0:
		return Answer{Outlook: IsDown}
	case s.Phase == Ending: // only afterwards does the supervisor show whether it will restart the service
		return Answer{Outlook: MustWait, Wait: left}
	case s.RestartDelay >= l.patience:
		return Answer{Outlook: IsDown}
	case s.Last.Lasted < ShortestWork || failsOften:
		return Answer{Outlook: Loops}
	}
	return Answer{Outlook: MustWait, Wait: left}
}

// mustNotLoop is the rule for a single look, after which the caller does not wait.
func (l limits) mustNotLoop(s Service) Answer {
	if s.Phase == Ended || s.Phase == Ending {
		return Answer{Outlook: IsDown}
	}
	isYoung := s.Phase == Starting || s.Age < l.proof
	isBetweenRestarts := s.Phase == Pausing || isYoung && s.Restarts >= l.suspectFrom
	switch {
	case !isBetweenRestarts:
		return Answer{Outlook: StaysUp}
	case s.recycles():
		return Answer{Outlook: StaysUp, Recycled: true}
	}
	return Answer{Outlook: Loops}
}

// recycles reports whether a service's restarts follow clean exits, as those of a worker with a time limit. A declared service must
// also have worked in between. An undeclared one may be a short task that is repeated after a pause.
func (s Service) recycles() bool {
	exit, known := s.Runs.LastExit()
	switch {
	case !known:
		return s.Phase == Pausing && s.Last.Failure == "" && !s.Declared
	case exit.hasFailed():
		return false
	case exit.duration() >= ShortestWork:
		return true
	}
	return !s.Declared && !s.Runs.startsRapidly()
}

// mustSettle is the rule for a service that may exit for a while, as long as one run proves itself in time.
func (l limits) mustSettle(s Service) Answer {
	switch {
	case s.Phase == Ended:
		return Answer{Outlook: IsDown}
	case s.Phase == Running && s.Age >= l.proof:
		return Answer{Outlook: StaysUp}
	case s.Watched < l.patience:
		return Answer{Outlook: MustWait, Wait: l.patience - s.Watched}
	case s.Phase == Running && s.Restarts == 0: // a timer or a client has just started it
		return Answer{Outlook: StaysUp}
	}
	return Answer{Outlook: Loops}
}

// mustComeUp is the rule for a service that its supervisor restarts with growing pauses. It may exit only while the patience lasts, and
// one run must then prove itself, or pass its probe.
func (l limits) mustComeUp(s Service) Answer {
	hasExitedLate := s.Replaced && s.Watched-s.Last.Ago >= l.patience
	isStillFailing := s.Phase == Pausing && s.Restarts >= l.suspectFrom && s.Watched >= l.patience
	switch {
	case s.Phase == Ended:
		return Answer{Outlook: IsDown}
	case hasExitedLate || isStillFailing:
		return Answer{Outlook: Loops}
	case s.Phase != Running:
		return Answer{Outlook: MustWait}
	case s.Unhealthy:
		return untilOverdue(s)
	}
	return l.untilProven(s)
}
