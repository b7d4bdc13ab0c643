package text

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/advice"
)

// HistoryEntry is a run or a saved check in the history.
type HistoryEntry struct {
	journal.Summary
	// Revision is the git commit of the catalog.
	Revision string `json:"revision,omitempty"`
	// Changed has the actions that a run has begun, or the manual edits that a check was the first to see.
	Changed []HistoryChange `json:"changed,omitempty"`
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
}

// History returns a list of runs as text, with one line for each. Unless all is set, a line names only a few resources.
func (s Style) History(runs []HistoryEntry, all bool) string {
	var b strings.Builder
	host, kind := 0, len("apply")
	for _, r := range runs {
		host, kind = max(host, len(r.Host)), max(kind, len(r.Kind))
	}
	for _, r := range runs {
		g, what := s.runResult(r.Summary)
		fmt.Fprintf(&b, "%s %s  %s  %s  %s  %s", s.glyph(g), r.RunID, s.paint(dim, timestamp(r.StartedAt)), pad(r.Kind, kind),
			pad(Clean(r.Host), host), what)
		if by := confirmedBy(r.Confirmed); by != "" {
			b.WriteString(s.paint(dim, ", "+by))
		}
		if r.Revision != "" {
			b.WriteString(s.paint(dim, ", commit "+Clean(shortRevision(r.Revision))))
		}
		if r.Rollout != "" {
			b.WriteString(s.paint(dim, ", rollout "+Clean(r.Rollout)))
		}
		b.WriteString(Clean(r.changed(all)) + "\n")
	}
	return b.String()
}

// shortRevision returns the beginning of a commit's id, with the mark of uncommitted changes.
func shortRevision(revision string) string {
	commit, _, _ := strings.Cut(revision, "+")
	return commit[:min(7, len(commit))] + revision[len(commit):]
}

// changed returns the end of an entry's line.
func (r HistoryEntry) changed(all bool) string {
	if len(r.Changed) == 0 {
		return ""
	}
	isCheck := r.Kind == "check"
	var names []string
	for _, c := range r.Changed {
		name := c.Resource
		if c.Failed {
			name += " (failed)"
		} else if c.Edit && !isCheck {
			name += " (overwrote a manual edit)"
		}
		if !slices.Contains(names, name) { // several passes can change one resource
			names = append(names, name)
		}
	}
	most := fewAlike
	if all {
		most = len(names)
	}
	if isCheck {
		return "; edited on the host: " + advice.Some(names, most)
	}
	return "; changed: " + advice.Some(names, most)
}
