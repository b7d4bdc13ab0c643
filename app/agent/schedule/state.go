package schedule

import (
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	show "gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/tool"
)

// State is how the scheduled checks of a host are going.
type State struct {
	Interval Interval `json:"interval"`
	// LastRun is when the last scheduled check ended. Failure is why it could not compare the host, or "".
	LastRun time.Time `json:"last_run,omitzero"`
	Failure string    `json:"failure,omitempty"`
	// Overdue reports that one and a half intervals have passed without a scheduled check.
	Overdue bool `json:"overdue,omitempty"`
	// Missing reports that the last applied catalog asks for a timer that is not installed.
	Missing bool `json:"missing,omitempty"`
	// Stopped reports that systemd will not start the next check, because the timer is not active or its service cannot be loaded.
	Stopped bool `json:"stopped,omitempty"`
	// Problems are those that doctor found in the last scheduled check. It is nil if none has run doctor.
	Problems []Problem `json:"problems,omitzero"`
	// FailOnProblems is that field of the last applied catalog.
	FailOnProblems bool `json:"fail_on_problems,omitempty"`
	// Alerts is nil unless the host sends alerts.
	Alerts *Delivery `json:"alerts,omitempty"`
}

// IsError reports whether gyrum status must exit with 1. s may be nil.
func (s *State) IsError() bool {
	return s != nil && (s.Problem() != "" || (s.FailOnProblems && slices.ContainsFunc(s.Problems, Problem.IsOfDoctor)))
}

// Problem returns in a few words why the schedule does not vouch for the host, or "". s may be nil.
func (s *State) Problem() string {
	switch {
	case s == nil:
		return ""
	case s.Missing:
		return "the timer for its scheduled check is missing"
	case s.Stopped:
		return "the timer for its scheduled check is stopped"
	case s.Overdue:
		return "its scheduled check is overdue"
	case s.Failure != "":
		return "its scheduled check has failed"
	case s.Alerts != nil && s.Alerts.Failure != "":
		return "its alerts are not delivered"
	}
	return ""
}

// Deadline returns the time at which the next check is overdue. It is zero before the first check.
func (s *State) Deadline() time.Time {
	if s.LastRun.IsZero() {
		return time.Time{}
	}
	return s.LastRun.Add(s.Interval.patience())
}

// patience allows for the timer's random delay, the duration of the check, and daylight saving time.
func (i Interval) patience() time.Duration { return i.length() * 3 / 2 }

type lastRunFile struct {
	Format  int       `json:"format"`
	At      time.Time `json:"at"`
	Failure string    `json:"failure,omitempty"`
}

// RecordRun records the end of a scheduled check. failure is empty if the check has compared the host.
func (h Host) RecordRun(at time.Time, failure string) error {
	last := lastRunFile{Format: state.ScheduledRun.Format, At: at.UTC().Truncate(time.Second), Failure: failure}
	return state.ScheduledRun.Write(state.OS, h.StateDir, last)
}

// State returns nil if the host has no schedule.
func (h Host) State(now time.Time) *State {
	s := &State{Interval: h.Installed()}
	var last lastRunFile
	if _, err := state.ScheduledRun.Read(state.OS, h.StateDir, &last); err != nil {
		last.Failure = err.Error()
	}
	s.LastRun, s.Failure = last.At, last.Failure
	applied, _ := h.LastApplied() // the next check reports damage there
	timer, err := os.Stat(timerFile())
	if err != nil || !s.Interval.IsSet() {
		if applied == nil || !applied.Interval.IsSet() {
			return nil
		}
		s.Interval, s.Missing = applied.Interval, true
		return s
	}
	s.FailOnProblems = applied != nil && applied.FailOnProblems
	h.addFindings(s)
	since := last.At
	if timer.ModTime().After(since) { // a new timer has not had the time yet
		since = timer.ModTime()
	}
	s.Overdue = now.Sub(since).Abs() > s.Interval.patience() // a time in the future would hide a dead timer
	units, err := show.ParseShow(showUnits())
	if err != nil || len(units) != 2 {
		s.Stopped = true
		return s
	}
	service := units[1]
	s.Stopped = units[0].Get("ActiveState") != "active" || service.Get("LoadState") != "loaded"
	// A check that has crashed, or whose program cannot start, records nothing. The start limit only ends a quick series of checks.
	result := service.Get("Result")
	if service.Get("ActiveState") == "failed" && result != "start-limit-hit" {
		s.Failure = fmt.Sprintf("%s ended with the result %q before it could record the check; see journalctl -u %[1]s on the host", serviceUnit, result)
	}
	return s
}

// addFindings adds the problems and the delivery of the alerts.
func (h Host) addFindings(s *State) {
	var err error
	s.Problems, err = h.problems()
	if err != nil {
		s.Failure = err.Error()
	}
	program := h.InstalledPrograms().Notify
	if program == "" {
		return
	}
	stored, err := h.readAlerts(program)
	s.Alerts = &stored.Delivery
	if err != nil {
		s.Failure = err.Error()
	}
}

// showUnits returns what systemctl show prints for the timer and its service. It is a variable for tests.
var showUnits = func() string {
	shown, err := tool.Systemctl(context.Background(), time.Minute, "show", "--property=ActiveState,LoadState,Result", timerUnit, serviceUnit)
	if err != nil {
		return "" // if systemd does not answer, it starts no check either
	}
	return shown
}
