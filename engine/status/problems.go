package status

import (
	"slices"

	"gyrum.ai/internal/drift"
)

// WithProblemsInCode returns the status as people see it, in which a problem gives the last check
// the exit code of drift. The stored code lacks that, because no decision may depend on a problem.
func (s *Status) WithProblemsInCode() *Status {
	problems := s.Problems(func(name string) string { return name })
	if s.Check.ExitCode != drift.ExitOK || len(problems) == 0 {
		return s
	}

	check := *s.Check
	check.ExitCode = drift.ExitDrift

	shown := *s
	shown.Check = &check
	return &shown
}

// Problems returns the warnings that state a fact, and the dropped access that still works. Their
// texts have no line of a file. command words a command of gyrum for the host. s may be nil.
func (s *Status) Problems(command func(name string) string) (all []drift.Problem) {
	if s == nil {
		return nil
	}

	for _, d := range s.Differences {
		for _, warning := range append([]drift.Reason{d.Reason}, d.Warnings...) {
			if warning.Problem {
				all = append(all, drift.ProblemOf(warning.Code, d.Resource.ID, warning.Text))
			}
		}
	}

	for _, access := range s.DroppedAccess {
		if access.IsProblem() {
			all = append(all, drift.ProblemOf(drift.DroppedAccess, access.ID, access.Warning(access.Name(), "", command)))
		}
	}
	return slices.Compact(all) // the lines of one file have the same text
}
