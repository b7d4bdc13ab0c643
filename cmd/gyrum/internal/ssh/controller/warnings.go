package controller

import (
	"fmt"

	"gyrum.ai/cmd/gyrum/internal/ui/text"
	"gyrum.ai/engine/catalog/findings"
	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/leftover"
)

// withoutUnrelatedNotes returns the steps that the plan of an apply shows, and counts the notes of
// the others.
func (c *Controller) withoutUnrelatedNotes(steps []text.Step) (shown []text.Step, omitted int) {
	unrelated := map[string]map[string]drift.Item{}
	for _, h := range c.hosts {
		if h.planned.Plan != nil {
			unrelated[h.Name] = text.UnrelatedNotes(h.planned.Plan.Items)
		}
	}

	for _, step := range steps {
		isShown := false
		for _, name := range step.Hosts {
			_, isUnrelated := unrelated[name][step.Items[0].Resource.ID]
			isShown = isShown || !isUnrelated
		}
		if isShown {
			shown = append(shown, step)
		} else {
			omitted += text.CountWarnings(step.Items[0]).Notes
		}
	}
	return shown, omitted
}

// accessProblems counts the dropped access that works according to the plan, by host.
func (c *Controller) accessProblems() map[string]int {
	counts := map[string]int{}
	for _, h := range c.hosts {
		counts[h.Name] = leftover.CountProblems(h.planned.DroppedAccess)
	}
	return counts
}

// remainingProblems returns a sentence about the problems of the hosts that a rollout leaves in
// sync, or "".
func (c *Controller) remainingProblems() string {
	var names []string
	total := 0
	for _, h := range c.hostsWith(converged, unaffected) {
		last := h.planned
		if h.stage == started {
			last = h.reply
		}

		n := last.Problems + leftover.CountProblems(last.DroppedAccess)
		if n > 0 {
			names = append(names, h.Name)
			total += n
		}
	}

	switch len(names) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("%s has %s.", names[0], findings.Count(total, "problem"))
	}
	return fmt.Sprintf("%s have %d problems.", listOfHosts(names), total)
}
