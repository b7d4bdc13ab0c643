package view

import (
	"slices"
	"time"

	"gyrum.ai/app/rollout/filter"
)

// MaxPeriods is how many periods a timeline has at most.
const MaxPeriods = 12

// Period is a time in which a host was silent, or in which all its reports had the same result.
type Period struct {
	State filter.State `json:"state"`
	From  time.Time    `json:"from"`
	Until time.Time    `json:"until"`
}

// Length returns how long the period has lasted.
func (p Period) Length() time.Duration { return max(0, p.Until.Sub(p.From)) }

// Silence is a time in which the hub has not heard a host. Until is zero while it lasts.
type Silence struct{ From, Until time.Time }

// Timeline returns the periods of a host, the newest first. Both arguments have the newest last.
func Timeline(history []Past, silences []Silence, now time.Time) (periods []Period) {
	begin := func(state filter.State, at time.Time) {
		if len(periods) == 0 || periods[len(periods)-1].State != state {
			periods = append(periods, Period{State: state, From: at})
		}
	}

	for i, report := range history {
		state := filter.State(report.Found)
		if !slices.Contains(filter.States(), state) { // a host can send any word
			state = filter.Error
		}
		begin(state, report.At)

		next := now
		if i+1 < len(history) {
			next = history[i+1].At
		}
		for ; len(silences) > 0 && silences[0].From.Before(next); silences = silences[1:] {
			silence := silences[0]
			if silence.From.Before(report.At) { // it is older than all reports
				continue
			}
			begin(filter.Silent, silence.From)
			if !silence.Until.IsZero() && silence.Until.Before(next) { // otherwise the next report ends it
				begin(state, silence.Until)
			}
		}
	}

	slices.Reverse(periods)
	for i := range periods {
		periods[i].Until, now = now, periods[i].From
	}
	return periods
}
