package plugin

import (
	"fmt"

	"gyrum.ai/internal/drift"
)

// What plugins answer becomes a part of the report and of the journal. So its size is limited, for each resource and for
// everything together. A multiple of the declared record is free: a command that is declared with a long script
// is shown whole.
const (
	// maxAnswer is for one resource, and maxAnswers for all resources of all types, in bytes. Every type that there is may use
	// the same part of it, so that one type cannot take from another what it needs.
	maxAnswer  = 64 << 10
	maxAnswers = 4 << 20
	// freeAnswer counts for neither limit.
	freeAnswer = 2 << 10
	// maxOutput is for the output of one action. A command's output is the beginning and the end of what it printed, at most
	// 32 KiB, and some bytes become longer when they are written as JSON.
	maxOutput = 256 << 10
)

// limit replaces the results that are too long by errors. The other resources of the type keep theirs.
func (f *function[In, Out]) limit(in []In, out []Out) {
	share := maxAnswers / len(f.reading.store.types)
	left := share
	for i := range out {
		size := f.size(out[i]) - freeAnswer - 4*len(f.resource(in[i]).View)
		cause := ""
		switch {
		case size > maxAnswer:
			cause = fmt.Sprintf("its answer is too long for a report, which takes %d bytes besides what is declared; use a plugin that answers less", maxAnswer)
		case size > left:
			cause = fmt.Sprintf("its answers are too long for a report, which takes %d bytes of this type besides what is declared; "+
				"use a plugin that answers less, or declare fewer resources of the type", share)
		default:
			left -= max(size, 0)
			continue
		}
		out[i] = f.broken(drift.Reason{Code: CodeFailed, Text: f.pair.observe.broken(cause, nil).Error()})
	}
}

// observationSize returns how much of an observation enters a report.
func observationSize(o drift.Observation) int {
	if o.Unobservable != nil {
		return len(o.Unobservable.Text)
	}
	return len(o.Observed)
}

// decisionSize returns how much of a decision enters a report.
func decisionSize(d *drift.Decision) int {
	if d == nil {
		return 0
	}
	size := len(d.Params) + len(d.Reason.Text) + len(d.Blocked) + len(d.Note)
	for _, c := range d.Changes {
		size += len(`{"what":"","from":"","to":""},`) + len(c.What) + len(c.From) + len(c.To)
	}
	for _, n := range d.Needs { // they enter texts
		size += len(n.Name) + len(n.Text)
	}
	return size
}
