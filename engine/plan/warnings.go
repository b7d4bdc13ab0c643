package plan

import (
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
)

// warningLead begins a warning in the note of a plugin's decision. The warning ends where the next one begins.
const warningLead = "warning: "

// addWarnings makes the first warning of a resource that is in sync the reason of an item. All others go into the item's warnings.
func (o *Options) addWarnings(steps []*Step) {
	var doubts func(*drift.Resource, drift.Verb) []drift.Reason
	if o.Doubts != nil {
		doubts = o.Doubts()
	}
	for _, s := range steps {
		var warnings []drift.Reason
		if o.Warnings != nil {
			warnings = o.Warnings(s)
		}
		switch {
		case doubts == nil:
		case s.Acts():
			warnings = append(warnings, drift.Predictions(doubts(&s.Resource, s.Decision.Verb))...)
		case !s.reported() || s.Decision != nil && s.Decision.Severity == drift.SeverityWarn:
			warnings = append(warnings, doubts(&s.Resource, "")...)
		}
		if len(warnings) > 0 && !s.reported() {
			s.Decision = &drift.Decision{Verb: drift.Noop, Severity: drift.SeverityWarn, Reason: warnings[0]}
		}
		s.warnings = append(s.warnings, warnings...)
	}
}

// classify marks the warnings of an item that are problems.
func classify(it *drift.Item) {
	isWarning := it.Severity == drift.SeverityWarn && it.Action.Verb == drift.Noop
	it.Reason.Problem = isWarning && drift.IsProblemCode(it.Reason.Code)

	for i, w := range it.Warnings {
		it.Warnings[i].Problem = !w.Predicted && drift.IsProblemCode(w.Code)
	}
}

// splitNote separates the warnings at the end of a plugin's note from the rest.
func splitNote(note string) (rest string, warnings []drift.Reason) {
	parts := strings.Split("; "+note, "; "+warningLead)
	for _, text := range parts[1:] {
		warnings = append(warnings, drift.Reason{Text: text})
	}
	return strings.TrimPrefix(parts[0], "; "), warnings
}

// distinct returns each warning once, and omits the one that is the reason of their item.
func distinct(warnings []drift.Reason, reason drift.Reason) (kept []drift.Reason) {
	for _, w := range warnings {
		isKnown := w.Text == reason.Text || slices.ContainsFunc(kept, func(k drift.Reason) bool { return k.Text == w.Text })
		if !isKnown {
			kept = append(kept, w)
		}
	}
	return kept
}
