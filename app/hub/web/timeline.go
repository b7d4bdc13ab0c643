package web

import (
	"fmt"
	"html/template"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/view"
)

// timeline has the newest period first.
type timeline []view.Period

// Drawing shows the periods from left to right, to scale except that short ones stay visible.
func (t timeline) Drawing() template.HTML {
	total := time.Nanosecond
	for _, p := range t {
		total += p.Length()
	}
	var bars strings.Builder
	at := 0.0
	for _, p := range slices.Backward(t) {
		width := max(1, 100*p.Length().Seconds()/total.Seconds())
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
