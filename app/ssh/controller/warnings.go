package controller

import (
	"fmt"

	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/words"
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

// problems counts those of a host's last check: the one after its change, or else that of its plan.
func (h *host) problems() int {
	last := h.planned
	if h.stage == started {
		last = h.reply
	}
	return last.Problems + leftover.CountProblems(last.DroppedAccess)
}

// markProblems shows a host whose plan has problems as one that differs.
func (h *host) markProblems() {
	hasNoDrift := h.State == filter.InSync || h.State == filter.Paused
	if hasNoDrift && h.problems() > 0 {
		h.State = filter.Drift
	}
}

// exitCode returns the code that a host's result has for the user. Its own lacks the problems and
// what an undo leaves, because decisions read it.
func (c *Controller) exitCode(h *host) int {
	if h.result.Exit != drift.ExitOK {
		return h.result.Exit
	}
	if h.hasIncompleteUndo() || (c.failsForProblems && h.problems() > 0) {
		return drift.ExitDrift
	}
	return drift.ExitOK
}

// remainingProblems returns a sentence about the problems of the hosts that a rollout leaves
// without drift, or "".
func (c *Controller) remainingProblems() string {
	var names []string
	total := 0
	for _, h := range c.hostsWith(converged, unaffected) {
		if h.problems() > 0 {
			names = append(names, h.Name)
			total += h.problems()
		}
	}

	switch len(names) {
	case 0:
		return ""
	case 1:
		return fmt.Sprintf("%s has %s.", names[0], words.Count(total, "problem"))
	}
	return fmt.Sprintf("%s have %d problems.", listOfHosts(names), total)
}
