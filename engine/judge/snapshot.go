package judge

import (
	"context"
	"os"
	"time"

	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/unitlog"
	"gyrum.ai/internal/record/verdict"
)

// examinedModel is a Machine that answers in place of package doctor, which examines only this machine.
type examinedModel interface {
	Snapshot(doctor.Machine) verdict.Snapshot
}

// Snapshot returns what Examine finds, in the form that decides whether a change has made the host worse.
func (h Host) Snapshot(ctx context.Context) verdict.Snapshot {
	ctx = unitlog.WithUndone(ctx, h.UndoneSince)
	examined := h.Containers().Examine(ctx)
	ofContainers := examined.Snapshot()
	for _, f := range h.projectsDown(ctx, examined) {
		ofContainers.Down = append(ofContainers.Down, verdict.Finding{Kind: f.Kind, Subject: f.Subject, Text: f.What})
	}
	if model, is := h.Machine.(examinedModel); is {
		return model.Snapshot(h.Examined(ctx)).WithContainers(ofContainers)
	}
	return doctor.Snapshot(ctx, h.Examined(ctx), h.ProbeUnits(ctx, false)).WithContainers(ofContainers)
}

// UndoneSince returns the changes whose undo has ended after a time.
func (h Host) UndoneSince(since time.Time) (spans []unitlog.Span) {
	undoneAt := map[string]time.Time{}
	visit := func(s journal.Summary, log *journal.Log) bool {
		if log == nil || log.Start == nil || s.ExitCode == nil {
			return true
		}
		if end, ok := undoneAt[s.RunID]; ok {
			spans = append(spans, unitlog.Span{From: s.StartedAt, To: end})
			delete(undoneAt, s.RunID)
		}

		isRecent := s.FinishedAt.After(since)
		if isRecent && log.Start.Origin.Undoes != "" && *s.ExitCode == drift.ExitOK {
			undoneAt[log.Start.Origin.Undoes] = s.FinishedAt
		}
		return isRecent || len(undoneAt) > 0
	}
	h.LogError(journal.Backward(h.Machine.Reading().FS, h.StateDir, "", visit))
	return spans
}

// unitSnapshot is the part of Snapshot that takes only milliseconds.
func (h Host) unitSnapshot(ctx context.Context) verdict.Snapshot {
	if model, is := h.Machine.(examinedModel); is {
		return model.Snapshot(h.Examined(ctx))
	}
	return doctor.Units(ctx, h.Examined(ctx))
}

// hasVerdict reports whether an apply can ask the machine about its units.
func (h Host) hasVerdict() bool {
	if h.Model != nil {
		_, answers := h.Machine.(examinedModel)
		return answers
	}
	return !h.IsImage && os.Geteuid() == 0
}
