package host

import (
	"context"
	"slices"

	"gyrum.ai/internal/drift"
)

// addImplied adds to the state of a unit the files that it reads without listing them.
func (r *Reader) addImplied(ctx context.Context, unit *drift.Resource, s *UnitState) {
	var stale, outdated []string
	for _, in := range r.readers.ImpliedInputs(ctx, unit) {
		if slices.Contains(s.Inputs, in.Path) { // such as an environment file
			continue
		}

		all, due := &s.ImpliedRestarts, &stale
		if in.Reloads() {
			all, due = &s.ImpliedReloads, &outdated
		}
		*all = append(*all, in.Path)
		if in.IsDue {
			*due = append(*due, in.Path)
		}
	}

	switch {
	case len(stale) > 0:
		s.lacks("stale", stale)
	case len(outdated) > 0 && s.Freshness != "stale":
		s.lacks("outdated", outdated)
	}
}

// lacks sets a unit's freshness because of some more inputs.
func (s *UnitState) lacks(freshness string, inputs []string) {
	if s.Freshness != freshness {
		s.Freshness = freshness
		s.StaleInputs = nil
		s.FreshnessText = ""
	}
	s.StaleInputs = append(s.StaleInputs, inputs...)
}

// beginLoad notifies package readers of a job that has a unit read its files. It returns what to
// call if the job succeeds.
func (w *Writer) beginLoad(ctx context.Context, unit *drift.Resource, job *UnitJob) (succeeded func()) {
	w.mu.Lock()
	defer w.mu.Unlock()

	job.IsRepaired = w.readers.HasEditedFor(ctx, unit)
	forget, err := w.readers.BeginLoad(ctx, unit)
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		if err == nil && job.Kind != StartUnit { // a start can join an earlier attempt
			_ = forget() // otherwise the time of the job ends the records
		}
	}
}
