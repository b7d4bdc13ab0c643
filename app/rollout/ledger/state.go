package ledger

import "slices"

// State is how far a host's part of a rollout has come.
type State int

// The states, from the least knowledge to the most.
const (
	// Begun means that the change may have started, and that no new login has confirmed it.
	Begun State = iota
	// Soaking means that the change has been applied, and awaits the verdict after its soak.
	Soaking
	// Passed means that nothing is known against the change. A later wave's soak or a failed login can still fail it.
	Passed
	// Failed means that the change has failed, and that the host has not recovered.
	Failed
	// Recovered means that the host is well again, but has not shown that the change works.
	Recovered
	// Overruled means that the host has not recovered, but that the change has succeeded on others.
	Overruled
	// Settled means that the host is well again, and that the change or its fix has succeeded.
	Settled
)

// After is the only transition: it returns the state after some news. The result does not depend on the order in which news arrives,
// so the copies of a record agree once they have met.
func (s State) After(news State) State {
	if min(s, news) == Recovered && max(s, news) == Overruled {
		return Settled
	}
	return max(s, news)
}

// IsUnproved reports whether the change has neither passed nor failed.
func (s State) IsUnproved() bool { return s == Begun || s == Soaking }

// IsUnwell reports whether the change has failed, and the host has not recovered.
func (s State) IsUnwell() bool { return s == Failed || s == Overruled }

// IsOpen reports whether a check shows the record.
func (s State) IsOpen() bool { return s.IsUnproved() || s.IsUnwell() }

// NeedsProof reports whether the host must pass before others get the change.
func (s State) NeedsProof() bool { return s.IsUnproved() || s == Failed || s == Recovered }

// stateInJSON is a State as release 0.5.0 stores and prints it. Soaking differs from Begun only by Failure.SoakEnds.
type stateInJSON struct {
	Unverified bool `json:"unverified,omitempty"`
	Over       bool `json:"over,omitempty"`
	Retried    bool `json:"retried,omitempty"`
}

var statesInJSON = [...]stateInJSON{
	Begun:     {Unverified: true},
	Soaking:   {Unverified: true},
	Passed:    {Unverified: true, Over: true, Retried: true},
	Failed:    {},
	Recovered: {Over: true},
	Overruled: {Retried: true},
	Settled:   {Over: true, Retried: true},
}

// State returns the record's state.
func (f Failure) State() State {
	switch {
	case f.Unverified && (f.Over || f.Retried):
		return Passed
	case f.Unverified && !f.SoakEnds.IsZero():
		return Soaking
	}
	return State(slices.Index(statesInJSON[:], f.stateInJSON))
}

// Begin returns a new record in its first state.
func Begin(f Failure) Failure {
	f.stateInJSON = statesInJSON[Begun]
	return f
}

// After returns the record after some news. Only one that may still be judged keeps its baseline.
func (f Failure) After(news State) Failure {
	next := f.State().After(news)
	f.stateInJSON = statesInJSON[next]
	if next > Passed {
		f.Baseline = nil
	}
	return f
}

// Waived returns the record after its change has succeeded on other hosts.
func (f Failure) Waived() Failure {
	if f.State() < Failed {
		return f.After(Passed)
	}
	return f.After(Overruled)
}
