package text

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

// HistoryEntry is a run or a saved check in the history.
type HistoryEntry struct {
	journal.Summary
	// Revision is the git commit of the catalog.
	Revision string `json:"revision,omitempty"`
	// Changed has the actions that a run has begun, or the manual edits that a check was the first to see.
	Changed []HistoryChange `json:"changed,omitempty"`
	// Refused is set if all these actions have failed before they touched the host, as when a validator rejects a file.
	Refused bool `json:"-"`
	// Undone is set if a later run has undone this one, and PartlyUndone if that has had to leave something.
	Undone       bool `json:"-"`
	PartlyUndone bool `json:"-"`
}

// HistoryChange is the change of one resource.
type HistoryChange struct {
	Resource string `json:"resource"`
	// Changes is what the action did. It is empty for a check.
	Changes []drift.Change `json:"changes,omitempty"`
	// Edit is set for a manual edit that a check saw, or that the action overwrote.
	Edit bool `json:"manual_edit,omitempty"`
	// Failed is set if the action has failed or was interrupted.
	Failed bool `json:"failed,omitempty"`
	// Paths are the files and directories that the resource manages or has written. A query for a path looks at them.
	Paths []string `json:"-"`
}

const (
	// ShortID is the length of a run's ID in the history. These characters are its time in milliseconds, in which the runs of a host differ.
	ShortID = 10
	// minuteLayout is the time of a run in the history. A run that is older than recently has its date instead.
	minuteLayout = "Jan 02 15:04Z"
	recently     = 300 * 24 * time.Hour
	// leastRoom is the width that a line has for what changed, however narrow the terminal is.
	leastRoom = 16
)

// HistoryWidth returns the width for History: that of the terminal, or else the value of COLUMNS, or else 80.
func (s Style) HistoryWidth(columns string) int {
	n, err := strconv.Atoi(columns)
	if err != nil || n < 1 {
		n = 80
	}
	return cmp.Or(s.Width, n)
}

// History returns a list of runs as text. Each has one line with what changed, as far as it fits the width, its time and its ID.
func (s Style) History(runs []HistoryEntry, width int, now time.Time) string {
	room := max(leastRoom, width-len("x   "+minuteLayout+"  ")-ShortID)
	whats := make([]string, len(runs))
	widest := 0
	for i, r := range runs {
		whats[i] = s.headline(r, room)
		widest = max(widest, utf8.RuneCountInString(whats[i]))
	}
	var b strings.Builder
	for i, r := range runs {
		layout := minuteLayout
		if now.Sub(r.StartedAt) > recently {
			layout = time.DateOnly
		}
		when := pad(r.StartedAt.UTC().Format(layout), len(minuteLayout))
		g, _ := s.runResult(r.Summary)
		if r.Undone && g == gDone {
			g = gNote
		}
		fmt.Fprintf(&b, "%s %s  %s  %s\n", s.glyph(g), pad(whats[i], widest), s.paint(dim, when), r.RunID[:min(ShortID, len(r.RunID))])
	}
	return b.String()
}

// headline returns what a run has changed, in at most room columns.
func (s Style) headline(r HistoryEntry, room int) string {
	changes := r.distinctChanges()
	lead := r.lead(changes)
	if len(changes) == 0 {
		return s.shorten(strings.Join(lead, ": "), room)
	}
	prefix := ""
	if len(lead) > 0 {
		prefix = strings.Join(lead, ", ") + ": "
	}
	names := make([]string, len(changes))
	for i, c := range changes {
		names[i] = r.shortName(c) + r.mark(c, " (overwrote edit)")
	}
	room -= len(prefix)
	for most := min(len(names), room); most > 1; most-- {
		list := strings.Join(names[:most], ", ") + leftOut(len(names)-most)
		if utf8.RuneCountInString(list) <= room {
			return prefix + list
		}
	}
	more := leftOut(len(names) - 1)
	return s.shorten(prefix+s.shorten(names[0], room-len(more))+more, room+len(prefix))
}

// leftOut returns the end of a list that lacks n names.
func leftOut(n int) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprintf(" +%d", n)
}

// shorten cuts off the beginning of a text that is too wide, because the end of a path tells more.
func (s Style) shorten(text string, width int) string {
	characters := []rune(text)
	if len(characters) <= width {
		return text
	}
	ellipsis := "…"
	if s.ASCII {
		ellipsis = "..."
	}
	kept := max(0, width-utf8.RuneCountInString(ellipsis))
	return ellipsis + string(characters[len(characters)-kept:])
}

func (r HistoryEntry) howUndone() string {
	if r.PartlyUndone {
		return "partly undone"
	}
	return "undone"
}

// lead returns the words before the names of a line. An apply that has converged needs none.
func (r HistoryEntry) lead(changes []HistoryChange) []string {
	var lead []string
	if r.Kind != "apply" {
		lead = append(lead, r.Kind)
	}
	if r.Undone {
		lead = append(lead, r.howUndone())
	}
	switch {
	case r.Kind == "check" && len(changes) > 0:
		return []string{"edited"}
	case r.Kind == "check" && r.Items > 0:
		return append(lead, words.Count(r.Items, "difference"))
	case r.Kind == "check":
		return append(lead, "in sync")
	case r.ExitCode == nil:
		return append(lead, "interrupted")
	case r.Refused:
		return append(lead, "refused")
	case len(changes) > 0 && changes[0].Failed:
		return lead
	case *r.ExitCode == drift.ExitDrift:
		return append(lead, "not converged")
	case *r.ExitCode != drift.ExitOK:
		return append(lead, "errors")
	case len(changes) == 0:
		return append(lead, "nothing to do")
	}
	return lead
}

// distinctChanges returns one change for each resource, which several passes can change. Failures come first, and then manual edits.
func (r HistoryEntry) distinctChanges() []HistoryChange {
	var all []HistoryChange
	seen := map[string]bool{}
	add := func(matches func(HistoryChange) bool) {
		for _, c := range r.Changed {
			if matches(c) && !seen[c.Resource] {
				seen[c.Resource] = true
				all = append(all, c)
			}
		}
	}
	add(func(c HistoryChange) bool { return c.Failed })
	add(func(c HistoryChange) bool { return c.Edit })
	add(func(HistoryChange) bool { return true })
	return all
}

// shortName returns the id of a resource, without its type if that is evident.
func (r HistoryEntry) shortName(c HistoryChange) string {
	typ, name, _ := strings.Cut(c.Resource, ":")
	isEvident := strings.HasPrefix(name, "/") || typ == "systemd_unit" || (typ == "package" && r.Kind == "patch")
	if isEvident {
		return Clean(name)
	}
	return Clean(c.Resource)
}

// mark returns what follows the name of a change. overwrote is the mark of an action that has overwritten a manual edit.
func (r HistoryEntry) mark(c HistoryChange, overwrote string) string {
	switch {
	case r.Refused || r.Kind == "check" || r.ExitCode == nil && c.Failed:
		return ""
	case c.Failed:
		return " (failed)"
	case c.Edit:
		return overwrote
	}
	return ""
}

// FullHistory is like History, but has several lines for each run: all its resources, who confirmed it, its commit and its rollout.
func (s Style) FullHistory(runs []HistoryEntry) string {
	var b strings.Builder
	for _, r := range runs {
		g, result := s.runResult(r.Summary)
		fmt.Fprintf(&b, "%s %s %s  %s\n", s.glyph(g), r.Kind, r.RunID, s.paint(dim, timestamp(r.StartedAt)))
		var names []string
		for _, c := range r.distinctChanges() {
			name := c.Resource + r.mark(c, " (overwrote a manual edit)")
			if r.ExitCode == nil && c.Failed {
				name += " (unfinished)"
			}
			names = append(names, name)
		}
		lead := "changed"
		if r.Kind == "check" {
			lead = "edited on the host"
		} else if r.Refused {
			lead = "refused"
		}
		s.wordsIfAny(&b, "", lead, Clean(strings.Join(names, ", ")))
		if r.Undone {
			result += ", and " + r.howUndone() + " later"
		}
		facts := []string{result, confirmedBy(r.Confirmed), rolloutOf(r.Summary)}
		if r.Revision != "" {
			facts = append(facts, "commit "+shortRevision(r.Revision))
		}
		facts = slices.DeleteFunc(facts, func(fact string) bool { return fact == "" })
		s.words(&b, dim, "", strings.Join(facts, "; "))
	}
	return b.String()
}

// shortRevision returns the beginning of a commit's id, with the mark of uncommitted changes.
func shortRevision(revision string) string {
	commit, _, _ := strings.Cut(revision, "+")
	return commit[:min(7, len(commit))] + revision[len(commit):]
}
