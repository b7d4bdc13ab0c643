package engine

import (
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/system/machine"
	"gyrum.ai/internal/util/advice"
)

// otherMachine returns a warning for each recorded fact about the machine that is no longer true. Roles may have used it.
func otherMachine(recorded []catalog.Recorded, now machine.Facts) []catalog.Finding {
	var out []catalog.Finding
	for _, fact := range now.List() {
		for _, r := range recorded {
			if r.Name == fact.Name && !fact.Fits(r.Value) {
				out = append(out, catalog.Finding{Pos: r.Pos, Rule: catalog.RuleMachine, Severity: catalog.SeverityWarn, Path: "machine." + r.Name,
					Message: "machine." + r.Name + " is " + r.Value + " here, and this machine has " + fact.Value,
					Hint:    advice.Command("adopt", "--machine") + " updates the facts"})
			}
		}
	}
	return out
}
