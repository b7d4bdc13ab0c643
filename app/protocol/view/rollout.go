package view

import (
	"cmp"
	"time"

	"gyrum.ai/app/protocol/approval"
)

// HostRollout is a rollout with its result on one host.
type HostRollout struct {
	ID       string            `json:"id"`
	Title    string            `json:"title"`
	State    approval.State    `json:"state"`
	Progress approval.Progress `json:"progress"`
}

// Outcome returns the host's result in words.
func (h HostRollout) Outcome() string {
	return (&Rollout{Record: approval.Record{State: h.State}}).Outcome(h.Progress)
}

// SetTimes sets Started and Finished from the record and the time of its last signature.
func (r *Rollout) SetTimes(signed time.Time) {
	if r.Record.State != approval.Waiting {
		r.Started = signed
	}
	if r.Record.Ended() {
		r.Finished = r.Record.Since
	}
}

// Duration returns how long the rollout took, or has been running.
func (r *Rollout) Duration(now time.Time) time.Duration {
	if r.Started.IsZero() {
		return 0
	}
	return max(0, cmp.Or(r.Finished, now).Sub(r.Started))
}

// Title returns the purpose of the rollout in a few words.
func (r *Rollout) Title() string {
	if r.Text.Why == "" && len(r.Text.What) > 0 {
		return r.Text.What[0].Text
	}
	return cmp.Or(r.Text.Why, r.ID)
}

// Outcome returns a host's result in words.
func (r *Rollout) Outcome(p approval.Progress) string {
	switch ended := r.Record.Ended(); {
	case p.Result == approval.Good && !p.Unverified:
		return "verified"
	case p.Result == approval.Good && ended:
		return "not verified"
	case p.Result == approval.Good:
		return "soaking"
	case p.Result == approval.Began:
		return "applying"
	case p.Result == approval.Gone:
		return "silent"
	case p.Result == approval.Held || p.Result == approval.Pending && ended:
		return "not started"
	}
	return string(p.Result)
}
