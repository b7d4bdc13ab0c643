package plan

import "gyrum.ai/engine/drift"

// addWarnings adds an item for the first warning of a resource that is in sync. All other warnings become notes.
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
			warnings = append(warnings, doubts(&s.Resource, s.Decision.Verb)...)
		case !s.reported() || s.Decision != nil && s.Decision.Severity == drift.SeverityWarn:
			warnings = append(warnings, doubts(&s.Resource, "")...)
		}
		for _, w := range warnings {
			switch {
			case !s.reported():
				s.Decision = &drift.Decision{Verb: drift.Noop, Severity: drift.SeverityWarn, Reason: w}
			case s.Decision != nil:
				d := *s.Decision // a cache may share it
				d.Note = JoinNotes(d.Note, "warning: "+w.Text)
				s.Decision = &d
			}
		}
	}
}
