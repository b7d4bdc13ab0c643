package schedule

import (
	"context"
	"path"
	"slices"
	"time"

	"gyrum.ai/engine/doctor"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/tool"
)

// Problem is a finding of doctor. It lacks the details, because a scheduled check cannot hide the controller's secrets in a log.
type Problem struct {
	Kind    verdict.Kind `json:"kind"`
	Subject string       `json:"subject,omitempty"`
	Aspect  string       `json:"aspect,omitempty"`
	What    string       `json:"what"`
	Next    string       `json:"next"`
	// Since is when a scheduled check first found the problem.
	Since time.Time `json:"since"`
	// Unconfirmed is set if the last check could not find out whether the problem has ended.
	Unconfirmed bool `json:"unconfirmed,omitempty"`
}

// IsOfDoctor reports whether only doctor finds the problem, and no check.
func (p Problem) IsOfDoctor() bool { return !drift.IsProblemCode(string(p.Kind)) }

// key is the same as long as a problem lasts, whatever its text is.
func (p Problem) key() string {
	if !p.IsOfDoctor() { // its warning can move to another resource
		return string(p.Kind) + " " + p.Aspect
	}
	switch p.Kind {
	case verdict.Failed, verdict.CrashLoop, verdict.Down: // a broken unit moves between them
		return "outage " + p.Subject
	case verdict.Certificate: // one that has expired no longer "expires soon"
		return "certificate " + p.Subject
	}
	return string(p.Kind) + " " + p.Subject + " " + p.Aspect
}

// Unexamined returns the finding for an examination that has failed, in whole or in part.
func Unexamined(what string) doctor.Finding {
	return doctor.Finding{Kind: verdict.Unanswered, Subject: "doctor", What: what, Next: "gyrum ssh doctor"}
}

// mayHide reports whether a finding is a failed query that might otherwise have found a problem.
func mayHide(f doctor.Finding, p Problem) bool {
	switch {
	case f.Kind != verdict.Unanswered:
		return false
	case f.Subject == "packages", f.Subject == "sources": // each looks only for the kind of its name
		return f.Subject == string(p.Kind)
	case f.Subject == "docker":
		return verdict.IsContainer(p.Subject)
	}
	return true
}

// isStarting reports whether a service is starting, or whether that is unknown. It is a variable for tests.
var isStarting = func(ctx context.Context, service string) bool {
	active, err := tool.Systemctl(ctx, time.Minute, "is-active", "--", service)
	return err != nil || active == "activating"
}

// mayLast reports whether a problem that an examination has not found may still exist.
func mayLast(ctx context.Context, p Problem, found []doctor.Finding) bool {
	if !p.IsOfDoctor() { // the status keeps it for as long as checks fail
		return false
	}
	if slices.ContainsFunc(found, func(f doctor.Finding) bool { return mayHide(f, p) }) {
		return true
	}
	// A job that has failed is not in that state during its next attempt.
	return path.Ext(p.Subject) == ".service" && isStarting(ctx, p.Subject)
}

type problemsFile struct {
	Format   int       `json:"format"`
	Problems []Problem `json:"problems"`
}

// problems returns nil if no scheduled check has examined the host.
func (h Host) problems() ([]Problem, error) {
	var stored problemsFile
	_, err := state.ScheduledProblems.Read(state.OS, h.StateDir, &stored)
	return stored.Problems, err
}

// RecordProblems records the findings of an examination, and returns the host's problems, also if it cannot store them.
func (h Host) RecordProblems(ctx context.Context, found []doctor.Finding, now time.Time) ([]Problem, error) {
	earlier, err := h.problems()
	if err != nil {
		earlier = nil // a damaged file is replaced, and Write refuses a newer one
	}
	since := map[string]time.Time{}
	for _, p := range earlier {
		since[p.key()] = p.Since
	}
	problems, isListed := []Problem{}, map[string]bool{}
	for _, f := range found {
		p := Problem{Kind: f.Kind, Subject: f.Subject, Aspect: f.Aspect, What: f.What, Next: f.Next}
		if isListed[p.key()] {
			continue
		}
		p.Since = since[p.key()]
		if p.Since.IsZero() {
			p.Since = now.UTC().Truncate(time.Second)
		}
		isListed[p.key()] = true
		problems = append(problems, p)
	}
	for _, p := range earlier {
		if !isListed[p.key()] && mayLast(ctx, p, found) {
			p.Unconfirmed = true
			problems = append(problems, p)
		}
	}
	stored := problemsFile{Format: state.ScheduledProblems.Format, Problems: problems}
	return problems, state.ScheduledProblems.Write(state.OS, h.StateDir, stored)
}
