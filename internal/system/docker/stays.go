package docker

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"gyrum.ai/internal/record/verdict"
)

// Condition is whether a container stays up, or else how it has ended.
type Condition int

// The conditions. Only Survey and Watch determine them.
const (
	// Works includes a container whose health check has no result yet, unless it was watched.
	Works Condition = iota + 1
	// Finished is a job that has ended well.
	Finished
	// Halted is a container that somebody has stopped or paused, or has never started.
	Halted
	// Crashed is a container that has failed, or could not be started, and that Docker does not restart.
	Crashed
	Loops
	// Sick is a container that runs and fails its health check.
	Sick
)

// pollTime is the time between two looks at a container whose condition is open.
const pollTime = 200 * time.Millisecond

// Survey is Read with the condition of each container. It waits, for about ten seconds at most, only for a container that Docker has
// just restarted.
func (r Reader) Survey(ctx context.Context) (State, error) {
	return r.Watch(ctx, time.Time{}, func(Container) bool { return false })
}

// Watch is Survey after a change that began at a time. It watches the selected containers that have been started since, until each
// passes its health check, has run for ten seconds if it has none, or fails.
func (r Reader) Watch(ctx context.Context, since time.Time, selects func(Container) bool) (State, error) {
	w := watch{since: since, selects: selects}
	for {
		state, err := r.Read(ctx)
		if err != nil || w.look(state.Containers, time.Now()) {
			return state, err
		}
		verdict.AnnounceContainers(ctx, w.unproven)

		select {
		case <-ctx.Done():
			return State{}, fmt.Errorf("the watch of Docker's containers was interrupted: %w", context.Cause(ctx))
		case <-time.After(pollTime):
		}
	}
}

// watch turns a series of looks at the containers into observations for verdict.Stays.
type watch struct {
	since   time.Time
	selects func(Container) bool

	// first has the containers of the first look, by id. Later ones are not waited for, so that the watch ends on a busy host.
	first map[string]Container
	// started has the ids of the containers that must prove themselves.
	started []string
	// began is when the last of them was created, or else the time of the first look.
	began time.Time
	// known has the answers that a later look could not repeat, by id.
	known map[string]verdict.Answer
	// unproven has the names of the started containers that the last look has left to a long wait,
	// for lack of a health check.
	unproven []string
}

// look sets the condition of each container, and reports whether all are final.
func (w *watch) look(containers []Container, now time.Time) (isFinal bool) {
	if w.first == nil {
		w.begin(containers, now)
	}
	isFinal = true
	w.unproven = nil
	for i := range containers {
		c := &containers[i]
		if c.Status != Up && c.Status != Restarting {
			c.Condition = c.ending()
			continue
		}
		_, isAwaited := w.first[c.ID]
		answer := w.answer(*c, now)
		outlook := answer.Outlook
		c.Recycles = answer.Recycled
		switch {
		case outlook == verdict.MustWait && isAwaited:
			isFinal = false
			if slices.Contains(w.started, c.ID) && !c.isProbed() && answer.Wait > verdict.AfterStart.Proof() {
				w.unproven = append(w.unproven, c.Name)
			}
		case outlook == verdict.Loops, outlook == verdict.IsDown && c.Status == Restarting:
			c.Condition = Loops
		case outlook == verdict.IsDown, c.Status == Up && c.Health == Unhealthy:
			c.Condition = Sick
		default:
			c.Condition = Works
		}
	}
	return isFinal
}

func (w *watch) begin(containers []Container, now time.Time) {
	w.first = map[string]Container{}
	w.known = map[string]verdict.Answer{}
	for _, c := range containers {
		w.first[c.ID] = c
		isAlive := c.Status == Up || c.Status == Restarting
		hasChanged := c.Started.After(w.since) || c.Finished.After(w.since)
		if !isAlive || !hasChanged || !w.selects(c) {
			continue
		}
		w.started = append(w.started, c.ID)
		if c.Created.After(w.since) && c.Created.After(w.began) {
			w.began = c.Created
		}
	}
	w.began = cmp.Or(w.began, now)
}

// answer asks whether a container stays up that runs or awaits its restart.
func (w *watch) answer(c Container, now time.Time) verdict.Answer {
	answer, isKnown := w.known[c.ID]
	if isKnown {
		return answer
	}
	observed := c.observe(now)
	first, wasSeen := w.first[c.ID]
	observed.Replaced = wasSeen && c.Restarts > first.Restarts
	if slices.Contains(w.started, c.ID) {
		answer = w.afterStart(c, observed, now)
	} else {
		answer = c.inSurvey(observed)
	}
	if answer.Outlook == verdict.Loops || answer.Recycled {
		w.known[c.ID] = answer
	}
	return answer
}

// observe returns what one look shows. Docker has the exit code and the length of a run only until the next one begins.
func (c Container) observe(now time.Time) verdict.Service {
	observed := verdict.Service{Phase: verdict.Running, Age: max(0, now.Sub(c.Started)), Restarts: c.Restarts, Declared: true}
	observed.Last.Ago = max(0, now.Sub(c.Finished))
	if c.Status == Restarting {
		observed.Phase = verdict.Pausing
		observed.Last.Lasted = c.Finished.Sub(c.Started)
		if c.ExitCode != 0 {
			observed.Last.Failure = "exit-code"
		}
		observed.Runs = verdict.History{{Start: c.Started, End: c.Finished, Failure: observed.Last.Failure, Restarted: true}}
	}
	return observed
}

func (w *watch) afterStart(c Container, observed verdict.Service, now time.Time) verdict.Answer {
	observed.Watched = max(0, now.Sub(w.began))
	h := c.HealthCheck
	switch {
	case c.Health == Healthy:
		observed.Age = math.MaxInt64
	case c.Health == Unhealthy:
		observed.Unhealthy = true
		observed.Overdue = true
	case c.isProbed():
		observed.Unhealthy = true
		observed.Overdue = observed.Age > h.StartPeriod+time.Duration(h.Retries+1)*(h.Interval+h.Timeout)
	}
	isOnlyNewOne := len(w.started) == 1 && c.Created.After(w.since)
	if isOnlyNewOne {
		return verdict.Stays(observed, verdict.AfterContainerStart)
	}
	return verdict.Stays(observed, verdict.AfterNeighboursStart)
}

// isProbed reports whether the first result of the container's health check is waited for.
func (c Container) isProbed() bool {
	return c.Health == Starting && c.HealthCheck.Interval <= verdict.LongestProbeInterval
}

func (c Container) inSurvey(observed verdict.Service) verdict.Answer {
	if observed.Phase == verdict.Pausing {
		answer := verdict.Stays(observed, verdict.InSurvey)
		if answer.Recycled {
			return answer
		}
		return verdict.Stays(observed, verdict.AfterExit)
	}
	answer := verdict.Stays(observed, verdict.BeforeContainerSurvey)
	if answer.Outlook != verdict.StaysUp || observed.Age >= c.Cycle() {
		return answer
	}
	observed.Age = c.Cycle() // the present run will probably last as long as the others
	return verdict.Stays(observed, verdict.InSurvey)
}

// Cycle returns an upper bound for the mean time between the container's automatic restarts, or zero if it had none.
func (c Container) Cycle() time.Duration {
	if c.Restarts <= 0 {
		return 0
	}
	return max(c.Started.Sub(c.Created), c.Finished.Sub(c.Created)) / time.Duration(c.Restarts)
}

// stopCodes are the exit codes after SIGINT, SIGKILL and SIGTERM.
var stopCodes = []int{130, 137, 143}

// ending returns the condition of a container that neither runs nor awaits its restart.
func (c Container) ending() Condition {
	isAlwaysRestarted := c.RestartPolicy == "always" || c.RestartPolicy == "unless-stopped"
	switch {
	case c.FailedStart || c.Status == Dead:
		return Crashed
	case c.Status != Exited || isAlwaysRestarted:
		return Halted
	case c.ExitCode == 0 && c.Publishes: // a server ends like this when it is stopped
		return Halted
	case c.ExitCode == 0:
		return Finished
	case slices.Contains(stopCodes, c.ExitCode) && !c.OutOfMemory:
		return Halted
	}
	return Crashed
}
