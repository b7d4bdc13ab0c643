package ledger

import (
	"slices"
	"sync"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/verdict"
)

// Review finds out which failures of this host are over, stores that, and returns all failures that the host knows. more are those
// that the controller knows. examine returns the host's condition with its drift, and is called only if a failure needs it.
func (s Store) Review(more Failures, examine func() (verdict.Snapshot, error)) (Failures, error) {
	all, err := s.Add(more...)
	if err != nil {
		return nil, err
	}
	examine = sync.OnceValues(examine)
	var settled Failures
	for _, f := range all.Of(s.Host).Open() {
		f, err := s.review(f, examine)
		if err != nil {
			return nil, err
		}
		settled = append(settled, f)
	}
	return s.Add(settled...)
}

func (s Store) review(f Failure, examine func() (verdict.Snapshot, error)) (Failure, error) {
	run, err := Journal(s.Dir).RunOf(f.Rollout)
	if err != nil {
		return f, err
	}
	wasUndone := run != nil && run.UndoneBy != ""
	switch {
	case f.Unverified && wasUndone:
		f.Unverified = false
		f.Why = "the change was undone before anybody had verified it"
		f.Over = true
	case f.IsSoaking() && f.Baseline != nil:
		return s.reviewSoak(f, examine)
	case f.Unverified:
		// If the run had failed, it would have replaced this record with its own.
		f.Over = true
		f.Retried = true
	case wasUndone:
		f.Over = true
	case f.Latent:
		last, err := Journal(s.Dir).LastChange()
		if err != nil {
			return f, err
		}
		f.Over = last != nil && last.succeeded && last.Identity() > f.Rollout
	case f.EndsWithLogin(): // only the controller knows whether its connection is a new one
	default:
		now, err := examine()
		f.Over = err == nil && len(verdict.Remaining(f.Findings, now)) == 0 // a host that cannot be examined is not known to be well
	}
	return f, nil
}

// reviewSoak reaches the verdict that an interrupted controller has left out, once the soak is over.
func (s Store) reviewSoak(f Failure, examine func() (verdict.Snapshot, error)) (Failure, error) {
	last, err := Journal(s.Dir).LastChange()
	if err != nil {
		return f, err
	}
	isSuperseded := last != nil && last.Identity() > f.Rollout // that change has a verdict of its own
	if !isSuperseded {
		if time.Now().Before(f.SoakEnds) {
			return f, nil
		}
		now, err := examine()
		if err != nil { // a host that cannot be examined is not known to be well
			return f, nil
		}
		if v := verdict.Judge(*f.Baseline, now, verdict.Change{}); v.Result != verdict.Good {
			return f.afterSoak(v), nil
		}
	}
	f.Over = true
	f.Retried = true
	return f, nil
}

// afterSoak returns the failure that a verdict makes of a soak. A verdict without findings is unknown, and decides nothing.
func (f Failure) afterSoak(v verdict.Verdict) Failure {
	if len(v.Findings) == 0 {
		return f
	}
	f.Unverified = false
	f.Baseline = nil
	f.Why = Summarize("after the soak: " + v.Findings[0].Text)
	for _, finding := range v.Findings {
		finding.Log = nil
		f.Findings = append(f.Findings, finding)
	}
	return f
}

// Explain completes the record of a run that did not succeed, and reports whether it is a failure. A run that only left blocked
// resources, or that needs another pass, is none. executed has the results of the actions, and after, unless nil, the final check.
func (f *Failure) Explain(executed, after *drift.Report) bool {
	var reasons []string
	for _, it := range executed.Items {
		if it.Result != nil && it.Result.Status == drift.Failed {
			text := it.Resource.ID + ": " + it.Result.Error
			reasons = append(reasons, text)
			f.Findings = append(f.Findings, verdict.Finding{Kind: verdict.Drift, Subject: it.Resource.ID, Text: Summarize(text)})
		}
	}
	if after != nil && after.Verdict != nil {
		for _, finding := range after.Verdict.Findings {
			if finding.Kind == verdict.Drift && !isOutage(finding) {
				continue
			}
			finding.Log = nil
			reasons = append(reasons, finding.Text)
			f.Findings = append(f.Findings, finding)
		}
	}
	if len(reasons) == 0 {
		return false
	}
	f.Why = Summarize(reasons[0])
	return true
}

// isOutage reports whether drift means that a service does not work.
func isOutage(drifted verdict.Finding) bool {
	return slices.Contains([]string{"unhealthy", "crash-loop", "failed-state", "not-running"}, drifted.Aspect)
}
