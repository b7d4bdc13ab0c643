package text

import (
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/util/words"
)

// This file counts problems and notes, and chooses the notes that an apply prints.

// Warnings counts the two kinds of warnings.
type Warnings struct{ Problems, Notes int }

// CountWarnings counts the warnings of some items.
func CountWarnings(items ...drift.Item) (n Warnings) {
	for _, it := range items {
		for _, warning := range warningsOf(it) {
			if warning.Problem {
				n.Problems++
			} else {
				n.Notes++
			}
		}
	}
	return n
}

func (n Warnings) plus(more Warnings) Warnings {
	return Warnings{Problems: n.Problems + more.Problems, Notes: n.Notes + more.Notes}
}

// unchanged returns the words for the resources that need no action. A host with a problem is not
// in sync, so its summary does not have those words.
func (n Warnings) unchanged() string {
	if n.Problems > 0 {
		return "as declared"
	}
	return "in sync"
}

// warningCounts returns the parts of a summary, such as "1 problem".
func (s Style) warningCounts(n Warnings) (parts []string) {
	if n.Problems > 0 {
		parts = append(parts, s.paint(red, words.Count(n.Problems, "problem")))
	}
	if n.Notes > 0 {
		parts = append(parts, s.paint(yellow, words.Count(n.Notes, "note")))
	}
	return parts
}

// isWarning reports whether an item exists only for its warnings.
func isWarning(it drift.Item) bool {
	return it.Severity == drift.SeverityWarn && it.Action.Verb == drift.Noop
}

func warningsOf(it drift.Item) []drift.Reason {
	if isWarning(it) {
		return append([]drift.Reason{it.Reason}, it.Warnings...)
	}
	return it.Warnings
}

// unmadeChanges are the codes of the notes which say that an apply does not make a declared change.
var unmadeChanges = []string{outcome.MountPending, "once-changed", "answer-unread", "password-unconfirmed", "replica",
	"directory-kept", "still-provided"}

// UnrelatedNotes returns the items of a plan that an apply only counts, by id. They have nothing but
// notes about a role that the plan does not change.
func UnrelatedNotes(plan []drift.Item) map[string]drift.Item {
	changed := map[string]bool{}
	for _, it := range plan {
		changed[it.Role] = changed[it.Role] || !isWarning(it) || it.Pruned != ""
	}

	isPrinted := func(w drift.Reason) bool { return w.Problem || w.AboutHost || slices.Contains(unmadeChanges, w.Code) }
	unrelated := map[string]drift.Item{}
	for _, it := range plan {
		if !changed[it.Role] && !slices.ContainsFunc(warningsOf(it), isPrinted) {
			unrelated[it.Resource.ID] = it
		}
	}
	return unrelated
}

// withoutUnrelatedNotes returns the items that an apply prints, and a line that counts the other
// notes. An item stays if it has a warning that the plan did not have.
func (o Options) withoutUnrelatedNotes(items, plan []drift.Item) (shown []drift.Item, line string) {
	if !o.IsApply || o.Verbose || o.Quiet {
		return items, ""
	}

	unrelated := UnrelatedNotes(plan)
	omitted := 0
	for _, it := range items {
		if isWarning(it) && slices.Equal(warningsOf(it), warningsOf(unrelated[it.Resource.ID])) {
			omitted += len(warningsOf(it))
		} else {
			shown = append(shown, it)
		}
	}
	return shown, OmittedNotes(omitted)
}

// OmittedNotes returns the line for the notes that an apply does not print, or "" if there are none.
func OmittedNotes(n int) string {
	if n == 0 {
		return ""
	}
	return words.Count(n, "note") + " about unchanged roles (-v or a check lists them)\n"
}
