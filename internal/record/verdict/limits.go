package verdict

import "time"

// Occasion is the reason for asking whether a service stays up. It selects the rule and its limits.
type Occasion int

// The occasions. The table below explains them.
const (
	AfterStart Occasion = iota
	AfterReadiness
	AfterStartWithProbe
	AfterProbeOfCheck
	AfterExit
	AfterFailures
	BeforeSurvey
	InSurvey
	AfterBoot
	BeforeProbesAfterBoot
	AfterContainerStart
	AfterNeighboursStart
	BeforeContainerSurvey
	AfterRestart
)

// limits say how much a service must show on one occasion.
type limits struct {
	// rule applies them.
	rule func(limits, Service) Answer
	// proof is how long a run must last.
	proof time.Duration
	// After a failure, the proof grows to factor times the failed run plus margin, but not beyond longestProof.
	factor       time.Duration
	margin       time.Duration
	longestProof time.Duration
	// patience is how long an open question is waited for.
	patience time.Duration
	// suspectFrom is the number of automatic restarts from which a service is suspected of a loop.
	suspectFrom int
	// needsProbe is set if only the time in which the service passes its probe counts.
	needsProbe bool
}

// occasions has every limit for the question whether a service stays up.
var occasions = [...]limits{
	// systemd takes most services for started, or for reloaded, before they have read their configuration. One that rejects it exits
	// within this time, and every apply that starts a service pays for it.
	AfterStart: {rule: limits.mustNotExit, proof: 2 * time.Second},
	// Where an outage is undone, a service that was running, or its successor, gets the time of a
	// container. It may need some seconds to reach its database.
	AfterRestart: {rule: limits.mustNotExit, proof: 10 * time.Second},
	// The service has reported that it is ready, or a probe will show that. It only must not have ended already.
	AfterReadiness: {rule: limits.mustNotExit},
	// A single answer would hide a crash right after it.
	AfterStartWithProbe: {rule: limits.mustNotExit, proof: time.Second, needsProbe: true},
	// A service in a loop answers between its crashes. One that systemd has never restarted is in no loop, and does not delay a check.
	AfterProbeOfCheck: {rule: limits.mustNotExit, proof: time.Second, suspectFrom: 1},
	// The pause between two runs of a worker, or after one or two failures, says nothing about a service. The patience covers a
	// RestartSec= of half a minute. The next run must outlast a failed one, or it would pass for healthy only because it is young. A run
	// that lasts for the longest proof is no part of a loop.
	AfterExit: {rule: limits.mayRestart, patience: 35 * time.Second, suspectFrom: 3, factor: 1, margin: time.Second, longestProof: 10 * time.Second},
	// A service has recovered when it has run much longer than its failed attempts. Until then it may be between two of them.
	AfterFailures: {rule: limits.mustNotExit, proof: stableAfter, factor: tolerance, longestProof: longRun},
	// A service that has just been restarted several times gets the time to fail again, or to count as recovered.
	BeforeSurvey: {rule: limits.mustNotExit, proof: stableAfter, suspectFrom: 2},
	// systemd's counter includes the restarts of long ago, so it shows a loop only while the present run is young.
	InSurvey: {rule: limits.mustNotLoop, proof: time.Minute, suspectFrom: 3},
	// At boot, a service may fail a few times until its neighbours are up, and it starts more slowly than on an idle host.
	AfterBoot: {rule: limits.mustSettle, proof: 10 * time.Second, patience: 30 * time.Second},
	// Packaged services are not watched after a boot. They get as much time to exit as after a start.
	BeforeProbesAfterBoot: {rule: limits.mustNotExit, proof: 2 * time.Second},
	// A container cannot report that it is ready, and Docker itself takes a start for successful after ten seconds.
	AfterContainerStart: {rule: limits.mustComeUp, proof: 10 * time.Second, suspectFrom: 3},
	// Containers that start together do not wait for each other. It is common for one to exit until its database is up.
	AfterNeighboursStart: {rule: limits.mustComeUp, proof: 10 * time.Second, suspectFrom: 3, patience: 30 * time.Second},
	// Docker shows how a run has ended only until the next one begins, so a young run is watched until it ends or has proved itself.
	BeforeContainerSurvey: {rule: limits.mustNotExit, proof: 10 * time.Second, suspectFrom: 3},
}

// These limits hold on every occasion.
const (
	// ShortestWork is how long a run must last to count as work. A service that ends sooner, again and again, is in a loop.
	ShortestWork = time.Second
	// stableAfter is the least time for which a restarted service must run before it counts as recovered.
	stableAfter = 2 * time.Second
	// longRun is the time after which a clean exit needs no precedent. A daily time limit may never have been reached before.
	longRun = 10 * time.Minute
	// tolerance is the factor by which a run may be shorter or longer than the usual ones.
	tolerance = 4
	// recentRuns is how many runs of a job show what is usual for it.
	recentRuns = 20
	// MostRenewals is how often others, such as packages, may restart a watched service. Without a limit, the watch might never end.
	MostRenewals = 5
	// LongestProbeInterval is the longest interval of a container's health check whose first result is waited for.
	LongestProbeInterval = 5 * time.Minute
	// LongestWithoutWorker is how long nginx may lack a worker, as it does when it has just started.
	LongestWithoutWorker = time.Second
	// LeftoverAfter is the time after which an undeclared container that has failed counts as abandoned.
	LeftoverAfter = 7 * 24 * time.Hour
)

// Proof returns how long a run must last on this occasion, unless a failure precedes it.
func (o Occasion) Proof() time.Duration { return occasions[o].proof }
