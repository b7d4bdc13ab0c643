// Package ledger is what hosts and controllers remember about the rollouts of gyrum ssh: which runs belong to one, and which have failed.
package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/verdict"
)

// Failure is a rollout that has failed on one host. That host, the hosts that the rollout did not reach, and the controller each keep
// a copy, because any of them may be missing at the next attempt.
type Failure struct {
	Rollout string `json:"rollout"`
	Host    string `json:"host"`
	// Destination is how the controller reached the host. It separates hosts of the same name in different catalogs.
	Destination string    `json:"destination,omitempty"`
	At          time.Time `json:"at"`
	Why         string    `json:"why"`
	// Changes has the resources that the rollout changed on the host. Each has the digests of its declarations on all hosts.
	Changes map[string][]string `json:"changes,omitempty"`
	// Findings are what must be gone before the host is well again. A failure without them is over when a new login works.
	Findings []verdict.Finding `json:"findings,omitempty"`
	// Unchanged is set if the run was refused before it changed anything, so that there is nothing to undo.
	Unchanged bool `json:"unchanged,omitempty"`
	// Latent is set if the harm shows only after a restart. Only an undo or a later change ends such a failure.
	Latent bool `json:"latent,omitempty"`
	// Unverified is set if the controller was interrupted before the host's result arrived. The host settles it at the next contact.
	Unverified bool `json:"unverified,omitempty"`
	// SoakEnds is set for an unverified change that has been applied and must still pass its soak. Baseline is the host's condition at the
	// beginning of that soak. Only the host stores it.
	SoakEnds time.Time         `json:"soak_ends,omitzero"`
	Baseline *verdict.Snapshot `json:"baseline,omitempty"`
	// Over is set once the host is well again, or the change is undone.
	Over bool `json:"over,omitempty"`
	// Retried is set once the same change has succeeded.
	Retried bool `json:"retried,omitempty"`
}

// String returns the failure as a sentence.
func (f Failure) String() string {
	if f.IsSoaking() {
		return fmt.Sprintf("rollout %s has not passed its soak on %s, which lasts until %s", f.Rollout, f.Host, f.SoakEnds.Local().Format(time.DateTime+" MST"))
	}
	if f.Unverified {
		return fmt.Sprintf("rollout %s was interrupted, and its result on %s is unknown", f.Rollout, f.Host)
	}
	return fmt.Sprintf("rollout %s failed on %s: %s", f.Rollout, f.Host, f.Why)
}

// IsSoaking reports whether the change has succeeded so far, and awaits the verdict after its soak.
func (f Failure) IsSoaking() bool { return f.Unverified && !f.Over && !f.SoakEnds.IsZero() }

// EndsWithLogin reports whether nothing is known about a failure but that the host did not admit the controller, or gave no result.
func (f Failure) EndsWithLogin() bool {
	return len(f.Findings) == 0 && !f.Latent && !f.Unverified
}

// IsCopyOf reports whether two records are about the same failure.
func (f Failure) IsCopyOf(other Failure) bool {
	return f.Rollout == other.Rollout && f.Host == other.Host
}

// maxWhy limits Failure.Why, in characters.
const maxWhy = 400

// Summarize returns the text for Failure.Why.
func Summarize(text string) string {
	text = strings.ReplaceAll(strings.TrimSpace(text), "\n", "; ")
	characters := []rune(strings.Join(strings.Fields(text), " "))
	if len(characters) > maxWhy {
		return string(characters[:maxWhy-1]) + "…"
	}
	return string(characters)
}

// Failures is a list without copies, the oldest first.
type Failures []Failure

// With returns the list with more failures. Copies are joined, so that no knowledge is lost in whichever order they arrive.
func (all Failures) With(more ...Failure) Failures {
	all = slices.Clone(all)
	for _, f := range more {
		if i := slices.IndexFunc(all, f.IsCopyOf); i >= 0 {
			all[i] = join(all[i], f)
		} else {
			all = append(all, f)
		}
	}
	slices.SortStableFunc(all, func(a, b Failure) int { return cmp.Compare(a.Rollout, b.Rollout) })
	return all
}

func join(known, other Failure) Failure {
	if known.Unverified != other.Unverified { // a result replaces the lack of one
		if known.Unverified {
			return other
		}
		return known
	}
	known.Over = known.Over || other.Over
	known.Retried = known.Retried || other.Retried
	known.Latent = known.Latent || other.Latent
	if known.Baseline == nil && !other.SoakEnds.IsZero() {
		known.SoakEnds = other.SoakEnds
		known.Baseline = other.Baseline
	}
	if known.Over {
		known.Baseline = nil
	}
	if len(known.Findings) == 0 {
		known.Findings = other.Findings
	}
	changes := map[string][]string{}
	for _, from := range []map[string][]string{known.Changes, other.Changes} {
		for id, digests := range from {
			changes[id] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(changes[id], digests))))
		}
	}
	if len(changes) > 0 {
		known.Changes = changes
	}
	return known
}

// Attempts returns the failures in groups that have the same problem, each with the oldest first. Their texts can differ, because
// programs put times and process IDs into their messages.
func (all Failures) Attempts() (groups []Failures) {
	for _, f := range all {
		at := slices.IndexFunc(groups, func(group Failures) bool { return group[0].hasSameProblem(f) })
		if at < 0 {
			groups = append(groups, Failures{f})
		} else {
			groups[at] = append(groups[at], f)
		}
	}
	return groups
}

func (f Failure) hasSameProblem(other Failure) bool {
	if len(f.Findings) == 0 || len(other.Findings) == 0 {
		return f.Why == other.Why
	}
	return f.Findings[0].Kind == other.Findings[0].Kind && f.Findings[0].Subject == other.Findings[0].Subject
}

// Filter returns the failures that match.
func (all Failures) Filter(matches func(Failure) bool) Failures {
	return slices.DeleteFunc(slices.Clone(all), func(f Failure) bool { return !matches(f) })
}

// Of returns the failures of one host.
func (all Failures) Of(host string) Failures {
	return all.Filter(func(f Failure) bool { return f.Host == host })
}

// Failed returns the open failures without the changes that only await the end of their soak.
func (all Failures) Failed() Failures {
	return all.Open().Filter(func(f Failure) bool { return !f.IsSoaking() })
}

// Open returns the failures that are not over.
func (all Failures) Open() Failures {
	return all.Filter(func(f Failure) bool { return !f.Over })
}
