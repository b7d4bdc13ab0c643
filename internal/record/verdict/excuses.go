package verdict

import "slices"

// suspect is a finding after a change, with all that is known about the host.
type suspect struct {
	Finding
	change      Change
	before, now Snapshot
}

// exceptions are the findings that are not held against a change.
var exceptions = []func(suspect) bool{
	suspect.wasBrokenBefore,
	suspect.hadDriftedBefore,
	suspect.isContainerThatHadEnded,
	suspect.isMeantToBeStopped,
	suspect.isJobThatFailsAsUsual,
	suspect.isInstanceThatFailsAsUsual,
	suspect.isJobThatHasFinished,
	suspect.restartsAsUsual,
	suspect.restartedBeforeAndWasLeftAlone,
	suspect.hasRecovered,
	suspect.wasLeftOut,
	suspect.mayNotListenYet,
	suspect.isProbeOfLaterCatalog,
	suspect.isOnlyAReminder,
	suspect.isNoEvidence,
}

// isExcused reports whether one of the exceptions applies.
func (s suspect) isExcused() bool {
	return slices.ContainsFunc(exceptions, func(applies func(suspect) bool) bool { return applies(s) })
}

// wasBrokenBefore reports whether the host had this problem before the change, and the change has not repaired it.
func (s suspect) wasBrokenBefore() bool {
	if s.Kind == Drift {
		return false
	}
	if !s.isAboutUnit() {
		return s.had(s.same)
	}
	if s.isProbeAfterPatch() {
		return false
	}
	if s.wasChanged() {
		// The probes of a unit that an undo has changed may describe only the newer version.
		return s.change.Undo && s.had(s.same)
	}
	if s.isAboutRestarts() && s.hasBegunToLoop() {
		return false
	}
	return s.had(s.same) || s.had(s.isOutageOfSameUnit)
}

// hadDriftedBefore is wasBrokenBefore for a resource that is not as declared.
func (s suspect) hadDriftedBefore() bool {
	if s.Kind != Drift || s.wasChanged() || s.isProbeAfterPatch() {
		return false
	}
	return s.had(s.same)
}

// isMeantToBeStopped reports whether the catalog stops the unit, or its file is gone.
func (s suspect) isMeantToBeStopped() bool {
	return s.isAboutUnit() && s.now.Units[s.Subject].Stopped
}

// isJobThatFailsAsUsual reports whether the unit is a job, such as that of a timer, that had failed before. The baseline lacks that
// failure if the job was running at that moment.
func (s suspect) isJobThatFailsAsUsual() bool {
	if s.Kind != Failed || !s.now.Units[s.Subject].Job || s.wasChanged() {
		return false
	}
	return s.history().failsAsUsual(s.before.At)
}

// isInstanceThatFailsAsUsual reports whether the unit is one of many that come and go, such as the service for one connection, and
// others of them had failed before.
func (s suspect) isInstanceThatFailsAsUsual() bool {
	unit := s.now.Units[s.Subject]
	if s.Kind != Failed || unit.Family == "" || s.wasChanged() || s.before.At.IsZero() {
		return false
	}
	hasOwnRecord := len(s.history().endedBefore(s.before.At)) > 0
	wasRunningForGood := !unit.Job && unit.Since.Before(s.before.At)
	if hasOwnRecord || wasRunningForGood {
		return false
	}
	isFailedSibling := func(old Finding) bool {
		return old.Kind == Failed && s.before.Units[old.Subject].Family == unit.Family
	}
	siblings := s.now.History[unit.Family].endedBefore(s.before.At).recent()
	return s.had(isFailedSibling) || slices.ContainsFunc(siblings, Run.hasFailed)
}

// isJobThatHasFinished reports whether a part of a declared unit has stopped because it runs only on demand.
func (s suspect) isJobThatHasFinished() bool {
	return s.Kind == Down && s.now.Units[s.Subject].Job
}

// restartsAsUsual reports whether the service has ended only in the way, and at about the rate, in which it did before. A worker that
// exits at its time limit is an example.
func (s suspect) restartsAsUsual() bool {
	history := s.history()
	if !s.isAboutRestarts() || len(history.exitsSince(s.before.At)) == 0 {
		return false
	}
	return len(history.unusualExits(s.before.watchedSince(), s.before.At)) == 0
}

// restartedBeforeAndWasLeftAlone reports whether systemd had restarted the service before, the change has not touched it, and its
// history does not show that it has begun to loop since.
func (s suspect) restartedBeforeAndWasLeftAlone() bool {
	if !s.isAboutRestarts() || s.wasChanged() {
		return false
	}
	return s.before.Units[s.Subject].Restarts > 0 && !s.hasBegunToLoop()
}

// hasBegunToLoop reports whether a service that worked before the change has ended several times in an unusual way since.
func (s suspect) hasBegunToLoop() bool {
	history := s.history()
	if len(history.begunBefore(s.before.At)) == 0 {
		return false
	}
	unusual := history.unusualExits(s.before.watchedSince(), s.before.At)
	unheardOf := unusual.filter(func(exit Run) bool {
		precedents := history.precedents(exit, s.before.At)
		return len(precedents) == 0 || tolerance*max(exit.duration(), ShortestWork) < slices.Min(precedents)
	})
	return len(unheardOf) > 1
}

// hasRecovered reports whether the service exited while the change ran, and has kept running since. A client does that while its
// database restarts. One exit is forgiven as soon as the service is back.
func (s suspect) hasRecovered() bool {
	history := s.history()
	exits := history.exitsSince(s.before.At)
	if !s.isAboutRestarts() || len(exits) == 0 || !s.now.Units[s.Subject].Running {
		return false
	}
	if !s.change.Settling && len(history.exitsSince(s.before.watchedSince())) > 0 {
		return false
	}
	if len(exits) == 1 {
		return true
	}
	// The first run was the healthy one, so only the failed attempts after it show how long the service must last.
	for _, attempt := range exits[1:] {
		if !history.hasOutlasted(attempt, s.now.At) {
			return false
		}
	}
	return true
}

// wasLeftOut reports whether the drift of a resource remains, or has become due, because --only or --skip left the resource out.
func (s suspect) wasLeftOut() bool {
	if s.Kind != Drift || !s.change.Partial || s.wasChanged() {
		return false
	}
	return s.Due || s.had(s.isDriftOfSameResource)
}

// mayNotListenYet reports whether a port is closed at the very end of a change, when its service may still be starting.
func (s suspect) mayNotListenYet() bool {
	return s.Kind == Port && s.change.Settling && !s.change.Reboot
}

// isProbeOfLaterCatalog reports whether a catalog that arrived after the change has added the unit whose probe fails.
func (s suspect) isProbeOfLaterCatalog() bool {
	if s.Kind != Probe || s.isProbeAfterPatch() || s.wasChanged() {
		return false
	}
	_, known := s.before.Units[s.Subject]
	return !known && s.Resource != ""
}

// isOnlyAReminder reports whether the finding is about a certificate that is still valid. A short-lived one always expires soon, and
// any other may begin to during a soak.
func (s suspect) isOnlyAReminder() bool {
	return s.Kind == Certificate && s.Aspect == ExpiresSoon
}

// isNoEvidence reports whether the finding comes from a query without an answer. Judge makes such a verdict unknown instead.
func (s suspect) isNoEvidence() bool {
	return s.Kind == Unanswered || s.Kind == Unsynchronized
}

// wasChanged reports whether the change has brought the finding's resource into sync.
func (s suspect) wasChanged() bool {
	return s.Resource != "" && slices.Contains(s.change.Resources, s.Resource)
}

// isProbeAfterPatch reports whether the finding is a failing probe, all of which a patch must pass.
func (s suspect) isProbeAfterPatch() bool {
	unhealthy := s.Kind == Drift && s.Aspect == "unhealthy"
	isDeclaredProbe := s.Kind == Probe && (s.Resource != "" || !IsContainer(s.Subject))
	return s.change.Patch && (isDeclaredProbe || unhealthy)
}

// history returns the runs of the finding's unit. It returns none if the baseline has no time, as one that an earlier release has stored.
func (s suspect) history() History {
	if s.before.At.IsZero() {
		return nil
	}
	return s.now.History[s.Subject]
}

// had reports whether a finding from before the change matches.
func (s suspect) had(matches func(Finding) bool) bool {
	return slices.ContainsFunc(s.before.Findings, matches)
}

func (f Finding) isAboutUnit() bool {
	return f.isOutage() || f.Kind == Restarted || f.Kind == Probe || f.Kind == Port
}

func (f Finding) isAboutRestarts() bool { return f.Kind == CrashLoop || f.Kind == Restarted }

func (f Finding) isOutageOfSameUnit(other Finding) bool {
	return other.isOutage() && other.Subject == f.Subject
}

func (f Finding) isDriftOfSameResource(other Finding) bool {
	return other.Kind == Drift && other.Subject == f.Subject
}
