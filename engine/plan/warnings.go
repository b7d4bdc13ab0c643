package plan

import (
	"runtime"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/drift"
)

// warningLead begins a warning in the note of a plugin's decision. The warning ends where the next one begins.
const warningLead = "warning: "

// addWarnings makes the first warning of a resource that is in sync the reason of an item. All others go into the item's warnings.
func (o *Options) addWarnings(steps []*Step) {
	var doubts func(*drift.Resource, drift.Verb) []drift.Reason
	if o.Doubts != nil {
		doubts = o.Doubts()
	}
	unloaded := o.askReaders(steps)
	for i, s := range steps {
		isOverridden := s.Decision != nil && s.Decision.Reason.Code == drift.Overridden
		if isOverridden && o.IsOverruled != nil && o.IsOverruled(&s.Resource) {
			intended := *s.Decision
			intended.Reason.Code = drift.Overruled
			s.Decision = &intended
		}

		var warnings []drift.Reason
		if o.Warnings != nil {
			warnings = o.Warnings(s, unloaded[i])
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

// stepsInShare is how many steps are worth another goroutine.
const stepsInShare = 32

// askReaders adds the remarks to the steps, and returns what Unloaded finds for each. Many steps are
// shared out to the processors.
func (o *Options) askReaders(steps []*Step) [][]drift.Reason {
	unloaded := make([][]drift.Reason, len(steps))
	size := max(stepsInShare, 1+(len(steps)-1)/runtime.GOMAXPROCS(0))
	var asking sync.WaitGroup
	for first := 0; first < len(steps); first += size {
		asking.Go(func() {
			for i := first; i < min(first+size, len(steps)); i++ {
				if o.Remark != nil {
					steps[i].remark(o.Remark(steps[i]))
				}
				if o.Unloaded != nil {
					unloaded[i] = o.Unloaded(steps[i])
				}
			}
		})
	}
	asking.Wait()
	return unloaded
}

// classify marks the warnings of an item that are problems.
func (p *Plan) classify(it *drift.Item) {
	mark := func(warning *drift.Reason) {
		if warning.Predicted || !drift.IsProblemCode(warning.Code) {
			return
		}

		reason := p.accepted.Reason(warning.Code, it.Resource.ID)
		warning.Problem = reason == ""
		if reason != "" {
			fact, _, _ := strings.Cut(warning.Text, "; ")
			warning.Text = fact + "; accepted: " + reason
		}
	}

	if it.Severity == drift.SeverityWarn && it.Action.Verb == drift.Noop {
		mark(&it.Reason)
	}
	for i := range it.Warnings {
		mark(&it.Warnings[i])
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
