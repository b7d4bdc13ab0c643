package text

import (
	"fmt"
	"strings"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/words"
)

// Search returns the state of the resources that a filter asks for on each host that it has found,
// and what the hub says about the result.
func (s Style) Search(v *view.Fleet, now time.Time) string {
	if v.Search == nil {
		return ""
	}

	width := 0
	for i := range v.Hosts {
		width = max(width, len(v.Hosts[i].Name))
	}
	var b strings.Builder
	for i := range v.Hosts {
		for _, line := range declaredLines(v.Hosts[i].Declared, now) {
			fmt.Fprintf(&b, "    %s   %s\n", pad(Clean(v.Hosts[i].Name), width), Clean(words.OneLine(line)))
		}
	}
	if b.Len() > 0 {
		return "\n" + s.Bold("Resources") + "\n" + b.String() + searchNotes(v.Search)
	}
	return searchNotes(v.Search)
}

func declaredLines(d *view.Declared, now time.Time) (lines []string) {
	if d == nil {
		return nil
	}
	if len(d.Resources) == 0 {
		return []string{"unknown: " + d.Unknown}
	}

	when := "reported " + ago(now, d.At)
	if d.Unknown != "" {
		when = "states are unknown: " + d.Unknown
	} else if d.LastKnown {
		when = "last known, " + when
	}
	for _, r := range d.Resources {
		lines = append(lines, fmt.Sprintf("%s: %s (%s)", r.ID, r.Found(), when))
	}
	if d.More > 0 {
		lines = append(lines, fmt.Sprintf("and %d more; a narrower filter lists them", d.More))
	}
	return lines
}

func searchNotes(search *view.Search) string {
	var b strings.Builder
	for _, note := range search.Notes {
		text := note.Text
		if note.Try != "" {
			text += " Try: " + note.Try
		}
		b.WriteString(Clean(words.OneLine(text)) + "\n")
	}
	return b.String()
}
