package place

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/internal/warning"
)

// WithOverride adds a warning that says why a declared content has no effect. Without an action it
// becomes the reason, since only that has a code.
func WithOverride(d *guest.Decision, code, why string) *guest.Decision {
	overridden := warning.Decision(cmp.Or(code, "overridden"), why)
	switch {
	case overridden == nil:
		return d
	case d == nil:
		return overridden
	case d.Verb == "noop" && d.Severity == guest.SeverityWarn:
		warning.Add(overridden, d.Reason.Text)
		return overridden
	}
	warning.Add(d, why)
	return d
}
