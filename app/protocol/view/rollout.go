package view

import (
	"cmp"
	"slices"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
)

// Rollout is an approval with what became of it on each host.
type Rollout struct {
	ID string `json:"id"`
	// Record has the state, and Text what was signed. People are those who have signed.
	Record approval.Record `json:"record"`
	Text   approval.Text   `json:"text"`
	People []string        `json:"people"`
	// Started is when the last signature was made, and Finished when the rollout was done or stopped. Each is zero until then.
	Started  time.Time `json:"started,omitzero"`
	Finished time.Time `json:"finished,omitzero"`
	// CanSign has those who may still sign, if the approval waits for somebody.
	CanSign  []string            `json:"can_sign,omitempty"`
	Progress []approval.Progress `json:"progress"`
	// Restored has the hosts that have undone the rollout, or tried to.
	Restored []Restoration `json:"restored,omitempty"`
	// LeftOut is what the approval selected but could not change when it was signed.
	LeftOut []Omission `json:"left_out,omitempty"`
	// CanUndo is set if an undo would restore something on a host that the hub can reach.
	CanUndo bool `json:"can_undo,omitempty"`
	// WaitsAgain is set if the rollout was undone, and the catalog still has its change.
	WaitsAgain bool `json:"waits_again,omitempty"`
	// Broken has the hosts on which the rollout has broken a service that is still down, by the id
	// of that service.
	Broken map[string][]string `json:"broken,omitempty"`
	// Obstacle says why a further signature would be refused, if the approval waits for one.
	Obstacle string `json:"obstacle,omitempty"`
}

// Failed reports whether the rollout has stopped with a failed host, or without anybody asking for
// it.
func (r *Rollout) Failed() bool {
	return r.Record.State == approval.Stopped && (r.Failure() != nil || r.Record.StoppedBy == "")
}

// Undone reports whether the rollout has ended, and each host that it has changed is restored.
func (r *Rollout) Undone() bool {
	restored := map[string]bool{}
	for _, h := range r.Restored {
		if h.State == message.RestoreDone {
			restored[h.Host] = true
		}
	}
	remains := func(p approval.Progress) bool {
		return (p.Changed || p.Result == approval.Began) && !restored[p.Host]
	}
	return r.Record.Ended() && len(restored) > 0 && !slices.ContainsFunc(r.Progress, remains)
}

// LeftBehind reports whether a change is not part of the rollout, but only starts a service that
// the rollout has broken, on all its hosts.
func (r *Rollout) LeftBehind(c Change) bool {
	isOther := func(host string) bool { return !slices.Contains(r.Broken[c.Resource.ID], host) }
	return !r.Includes(c) && !slices.ContainsFunc(c.Hosts, isOther)
}

// HasAny reports whether one of some hosts is part of the rollout.
func (r *Rollout) HasAny(hosts []string) bool {
	wanted := map[string]bool{}
	for _, host := range hosts {
		wanted[host] = true
	}
	return slices.ContainsFunc(r.Progress, func(p approval.Progress) bool { return wanted[p.Host] })
}

// Changed returns how many hosts the rollout has changed, including those that then failed.
func (r *Rollout) Changed() (n int) {
	for _, p := range r.Progress {
		if p.Changed || p.Result == approval.Good {
			n++
		}
	}
	return n
}

// Unverified returns how many changed hosts have not passed their soak.
func (r *Rollout) Unverified() (n int) {
	for _, p := range r.Progress {
		if p.Unverified {
			n++
		}
	}
	return n
}

// Failure returns the first host that failed, or nil.
func (r *Rollout) Failure() *approval.Progress {
	if i := slices.IndexFunc(r.Progress, func(p approval.Progress) bool { return p.Result == approval.Failed }); i >= 0 {
		return &r.Progress[i]
	}
	return nil
}

// Includes reports whether a change is part of the rollout.
func (r *Rollout) Includes(c Change) bool {
	return slices.ContainsFunc(r.Text.What, func(w approval.What) bool { return w.Digest == c.Digest })
}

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
