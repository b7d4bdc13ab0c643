package text

import (
	"fmt"
	"slices"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/advice"
)

// CutRun is a run that has begun to change the host, and was interrupted.
type CutRun struct {
	ID, Kind string
	// Undoes is the run that an undo was to revert.
	Undoes string
	// Killed is the time of its last record, or zero if it could record its end.
	Killed time.Time
}

// interruptions returns a line for each interrupted run.
func (st Status) interruptions() (lines []string) {
	for _, run := range st.CutRuns {
		isOfOtherRun := func(i drift.Interrupted) bool { return i.RunID != run.ID }
		open := slices.DeleteFunc(slices.Clone(st.Interrupted), isOfOtherRun)
		during := ""
		if len(open) > 0 {
			during = fmt.Sprintf(" during %s of %s", open[0].Verb, open[0].Resource)
		}
		if len(open) > 1 {
			during += fmt.Sprintf(" and %d more", len(open)-1)
		}

		next := " The next apply continues it."
		switch {
		case run.Undoes != "":
			next = " To finish it, run " + advice.Command("undo", run.Undoes) + "."
		case run.Kind == "cleanup":
			next = " To finish it, repeat " + advice.Command("cleanup") + "."
		case run.Kind == "patch": // UnfinishedPatch has the advice
			next = ""
		}
		lines = append(lines, fmt.Sprintf("The %s %s was interrupted%s.%s", run.Kind, run.ID, during, next))
	}
	return lines
}
