package member

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// health examines the host. An error means that its health is unknown.
func (m *Member) health(ctx context.Context) (s verdict.Snapshot, err error) {
	if m.Snapshot != nil {
		s = m.Snapshot(ctx)
	}
	if why := s.Unanswered(); why != "" {
		return s, errors.New("health check: " + why)
	}
	return s, ctx.Err()
}

// fromSentences converts a baseline that an earlier release has stored.
func fromSentences(sentences []string, restarts map[string]int) verdict.Snapshot {
	s := verdict.Snapshot{Units: map[string]verdict.Unit{}}
	for _, text := range sentences {
		f := verdict.Finding{Text: text}
		if unit, is := strings.CutSuffix(text, doctor.FailsProbe); is {
			f.Kind, f.Subject = verdict.Probe, unit
		} else if text == doctor.Unsynchronized {
			f.Kind = verdict.Unsynchronized
		}
		s.Findings = append(s.Findings, f)
	}
	for id, n := range restarts {
		_, unit, _ := strings.Cut(id, ":")
		s.Units[unit] = verdict.Unit{Resource: id, Restarts: n}
	}
	return s
}

// baseline returns the host's health before the apply.
func (u *use) baseline() verdict.Snapshot {
	if u.Baseline != nil {
		return *u.Baseline
	}
	return fromSentences(u.Before, u.Restarts)
}

func (u *use) change() verdict.Change {
	return verdict.Change{Resources: u.Resources, Partial: u.Partial, Patch: u.Patch != nil, Undo: u.Undoes != "" || u.Result == string(approval.Failed),
		Settling: u.Result == string(approval.Began)}
}

// unhealthy returns what has stopped working since before the apply, or "".
func (u *use) unhealthy(now verdict.Snapshot) string {
	return sinceTheApply(verdict.Judge(u.baseline(), now, u.change()))
}

func sinceTheApply(v verdict.Verdict) string {
	if v.Result != verdict.Worse {
		return ""
	}
	return "since the apply: " + v.Why()
}

// drifted describes the first resource that is not as declared and that the apply is responsible for, or returns "". With another
// catalog, or without a check from before the apply, these are only the resources that it has changed.
func (u *use) drifted(items []drift.Item, catalog string) string {
	if u.Patch != nil {
		return approval.NewDrift(u.Patch.Drift, items)
	}
	for _, it := range items {
		if it.Severity != drift.SeverityWarn && slices.Contains(u.Resources, it.Resource.ID) {
			return it.Resource.ID + " differs again: " + cmp.Or(it.Blocked, it.Reason.Text)
		}
	}
	if u.Drift == nil || catalog != u.Catalog {
		return ""
	}
	return verdict.Judge(*u.Drift, verdict.Snapshot{Findings: drift.Findings(items)}, u.change()).Why()
}
