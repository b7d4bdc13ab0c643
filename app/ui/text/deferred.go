package text

import (
	"strings"

	"gyrum.ai/internal/drift"
)

// deferred lists what an image lacks until its first boot.
func deferred(b *strings.Builder, r *drift.Report) {
	for i, d := range r.Deferred {
		if i == 0 {
			b.WriteString("deferred to the first boot:\n")
		}
		what := d.Resource
		if d.Fields != nil {
			what += " (" + strings.Join(d.Fields, ", ") + ")"
		}
		b.WriteString("  " + Clean(what+": "+d.Reason) + "\n")
	}
}
