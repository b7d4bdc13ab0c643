package doctor

import (
	"context"
	"math"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gyrum.ai/engine/host/systemd"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/sdbus"
	"gyrum.ai/internal/util/lazy"
)

// maxDetailed limits the units whose properties and history are read. The others are judged by their state alone.
const maxDetailed = 24

// awaitRestarts waits for the services whose restart is pending, and until those that have just been restarted several times had the
// time to fail again. It reports whether it has waited.
func awaitRestarts(ctx context.Context, all []sdbus.Surveyed) bool {
	var waited atomic.Bool
	var wait sync.WaitGroup
	for _, u := range all {
		young := verdict.Stays(observe(u), verdict.BeforeSurvey)
		switch {
		case isOfGyrumOrLogin(u.ID):
		case waitsToRestart(u):
			wait.Go(func() {
				if awaitRestart(ctx, u.ID) {
					waited.Store(true)
				}
			})
		case young.Wait > 0:
			waited.Store(true)
			wait.Go(func() { sdbus.Sleep(ctx, young.Wait+time.Second/10) })
		}
	}
	wait.Wait()
	return waited.Load()
}

func awaitRestart(ctx context.Context, unit string) bool {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	bus := &sdbus.Client{}
	defer bus.Close()
	p, err := bus.Properties(ctx, unit)
	if err != nil {
		return false
	}
	isBackAlready := p.ActiveState == "active"
	return isBackAlready || systemd.AwaitRestart(ctx, bus, p)
}

// hasEventfulHistory reports whether a unit has failed or was restarted, or is a job that may be about to fail again.
func hasEventfulHistory(u sdbus.Surveyed) bool {
	if isOfGyrumOrLogin(u.ID) {
		return false
	}
	return u.Restarts > 0 || u.ActiveState == "failed" || u.ActiveState == "activating"
}

// addDetails adds what kind of unit each possible finding is about, and its history. What cannot be read excuses nothing.
// The error is that of the journal, without which a crash between two looks goes unnoticed.
func (s *unitSurvey) addDetails(ctx context.Context, all []sdbus.Surveyed) error {
	ctx, cancel := context.WithTimeout(ctx, toolTime)
	defer cancel()
	bus := &sdbus.Client{}
	defer bus.Close()

	var eventful []string
	for _, u := range all {
		state := s.states[u.ID]
		isIdlePart := state.Resource != "" && state.Inactive && u.Whole != u.ID
		if !isIdlePart && !hasEventfulHistory(u) {
			continue
		}
		p, err := bus.Properties(ctx, u.ID)
		if err != nil {
			continue
		}
		isDeclared := u.Whole == u.ID
		state.Job = !isDeclared && isJob(p)
		state.Family = familyOf(p)
		state.Since = time.Unix(0, p.InactiveExit).UTC()
		s.states[u.ID] = state
		if !isIdlePart {
			eventful = append(eventful, u.ID)
		}
	}

	// A host can have hundreds of failed instances. Only the latest ones can be news.
	slices.SortStableFunc(eventful, func(a, b string) int { return s.states[b].Since.Compare(s.states[a].Since) })
	return s.addHistories(ctx, all, eventful[:min(len(eventful), maxDetailed)])
}

// addHistories adds the runs of some of the units, and of their families.
func (s *unitSurvey) addHistories(ctx context.Context, all []sdbus.Surveyed, names []string) error {
	if len(names) == 0 {
		return nil
	}
	histories, err := unitlog.Histories(ctx, s.withFamilies(names)...)
	if err != nil {
		return err
	}
	s.history = histories
	for _, u := range all {
		if runs := s.history[u.ID]; waitsToRestart(u) && len(runs) > 0 {
			last := &runs[len(runs)-1]
			last.Restarted = !last.End.IsZero() // systemd logs the restart only when it is due
		}
	}
	return nil
}

// withFamilies returns the names of some units and the patterns of their families.
func (s *unitSurvey) withFamilies(units []string) []string {
	names := slices.Clone(units)
	for _, name := range units {
		family := s.states[name].Family
		if family != "" && !slices.Contains(names, family) {
			names = append(names, family)
		}
	}
	return names
}

// isJob reports whether a service runs on demand and then ends.
func isJob(p sdbus.Properties) bool {
	if p.Type == "oneshot" {
		return !p.RemainAfterExit
	}
	isInstance := strings.Contains(p.ID, "@")
	return slices.ContainsFunc(p.TriggeredBy, func(trigger string) bool {
		isSocket := path.Ext(trigger) == ".socket"
		return !isSocket || isInstance // a socket starts a daemon, or an instance for each connection
	})
}

// serialNumber matches what differs between the generated names of transient units, as in run-u12.service.
var serialNumber = lazy.Regexp(`[0-9a-f]*[0-9][0-9a-f]*`)

// familyOf returns the pattern for the names of an instance or a transient unit and its siblings, or "" for any other unit.
func familyOf(p sdbus.Properties) string {
	kind := path.Ext(p.ID)
	if template, _, isInstance := strings.Cut(p.ID, "@"); isInstance {
		return template + "@*" + kind
	}
	name := strings.TrimSuffix(p.ID, kind)
	isTransient := strings.HasPrefix(p.Fragment, "/run/systemd/transient/")
	if !isTransient || !serialNumber().MatchString(name) {
		return ""
	}
	return serialNumber().ReplaceAllString(name, "*") + kind
}

// observe returns what a survey shows of a unit.
func observe(u sdbus.Surveyed) verdict.Service {
	observed := verdict.Service{
		Phase:    verdict.PhaseOf(u.ActiveState, u.SubState),
		Age:      math.MaxInt64, // a survey has the age only of restarted units, and one that reloads has got past its start
		Restarts: int(u.Restarts),
		Last:     verdict.Exit{Failure: verdict.FailureOf(u.Result)},
		Declared: u.Whole != "",
	}
	if u.ActiveState == "active" && u.Restarts > 0 {
		observed.Age = activeFor(u)
	}
	return observed
}

// loops reports whether a unit is between two of its crashes.
func (s *unitSurvey) loops(u sdbus.Surveyed) bool {
	observed := observe(u)
	observed.Runs = s.history[u.ID]
	return verdict.Stays(observed, verdict.InSurvey).Outlook == verdict.Loops
}
