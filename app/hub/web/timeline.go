package web

import (
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// shownPeriods is how many periods a timeline has.
const shownPeriods = 12

// period is a time in which all reports of a host had the same result.
type period struct {
	State  filter.State
	From   time.Time
	Length time.Duration
}

// timeline has the newest period first.
type timeline []period

func timelineOf(history []view.Past, host view.Host, now time.Time) (t timeline) {
	add := func(state filter.State, at time.Time) {
		if len(t) == 0 || t[len(t)-1].State != state {
			t = append(t, period{State: state, From: at})
		}
	}
	for _, p := range history {
		state := filter.State(p.Found)
		if !slices.Contains(filter.States(), state) { // a host can send any word
			state = filter.Error
		}
		add(state, p.At)
	}
	if host.State == filter.Silent && len(t) > 0 {
		add(filter.Silent, host.Seen)
	}
	slices.Reverse(t)
	for i := range t {
		t[i].Length, now = max(0, now.Sub(t[i].From)), t[i].From
	}
	return t[:min(len(t), shownPeriods)]
}

// Drawing shows the periods from left to right, to scale except that short ones stay visible.
func (t timeline) Drawing() template.HTML {
	total := time.Nanosecond
	for _, p := range t {
		total += p.Length
	}
	var bars strings.Builder
	at := 0.0
	for _, p := range slices.Backward(t) {
		width := max(1, 100*p.Length.Seconds()/total.Seconds())
		fmt.Fprintf(&bars, `<rect class="%s" x="%.1f" width="%.1f" height="1"/>`, p.State, at, width)
		at += width
	}
	return template.HTML(fmt.Sprintf(`<svg class="timeline" aria-hidden="true" viewBox="0 0 %.1f 1" preserveAspectRatio="none">%s</svg>`, at, &bars))
}

// length returns a duration in its two largest units. hub.js does the same for countdowns.
func length(d time.Duration) string {
	switch s := int(max(0, d.Seconds())); {
	case s < 60:
		return fmt.Sprintf("%d s", s)
	case s < 3600:
		return fmt.Sprintf("%d min %d s", s/60, s%60)
	case s < 86400:
		return fmt.Sprintf("%d h %d min", s/3600, s/60%60)
	default:
		return fmt.Sprintf("%d d %d h", s/86400, s/3600%24)
	}
}
