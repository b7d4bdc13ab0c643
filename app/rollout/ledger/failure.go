// Package ledger is what hosts and controllers remember about the rollouts of gyrum ssh: which runs belong to one, and which have failed.
package ledger

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/record/verdict"
)

// Failure is one host's part of a rollout, from its beginning until it has passed or its failure is settled. That host, the hosts that
// the rollout did not reach, and the controller each keep a copy, because any of them may be missing at the next attempt.
type Failure struct {
	Rollout string `json:"rollout"`
	Host    string `json:"host"`
	// Destination is how the controller reached the host. It separates hosts of the same name in different catalogs.
	Destination string    `json:"destination,omitempty"`
	At          time.Time `json:"at"`
	Why         string    `json:"why"`
	// Changes has a key for each resource that the rollout changes on the host. Only the records of
	// release 0.5.0 have values.
	Changes map[string][]string `json:"changes,omitempty"`
	// Partial is set if --only or --skip has left out resources.
	Partial bool `json:"partial,omitempty"`
	// Findings are what must be gone before the host is well again. A failure without them is over when a new login works.
	Findings []verdict.Finding `json:"findings,omitempty"`
	// Projects has the names of the Compose projects that have failed, if the rollout has updated
	// images.
	Projects []string `json:"projects,omitempty"`
	// Unchanged is set if the run was refused before it changed anything, so that there is nothing to undo.
	Unchanged bool `json:"unchanged,omitempty"`
	// NothingToRestore is set if the run has changed nothing that an undo could revert, as when its only action was a command.
	NothingToRestore bool `json:"nothing_to_restore,omitempty"`
	// Latent is set if the harm shows only after a restart. Only an undo or a later change of the same resources ends such a failure.
	Latent bool `json:"latent,omitempty"`
	// Superseded is set once the host has recovered, and has had another change since.
	Superseded bool `json:"superseded,omitempty"`
	// SoakEnds is set once a change with a soak has been applied. Only the host stores Baseline, its condition before that change, and
	// Applied, the resources that the change has brought into sync.
	SoakEnds time.Time         `json:"soak_ends,omitzero"`
	Baseline *verdict.Snapshot `json:"baseline,omitempty"`
	Applied  []string          `json:"applied,omitempty"`
	// SoakTime is the length of that soak, and Run is the host's run that it follows.
	SoakTime time.Duration `json:"soak_time,omitempty"`
	Run      string        `json:"run,omitempty"`
	stateInJSON
}

// String returns the record as a sentence.
func (f Failure) String() string {
	switch f.State() {
	case Begun:
		return fmt.Sprintf("rollout %s has begun on %s, and no new login has confirmed it", f.Rollout, f.Host)
	case Soaking:
		return fmt.Sprintf("rollout %s has not passed its soak on %s, which lasts until %s", f.Rollout, f.Host, f.SoakEnds.Local().Format(time.DateTime+" MST"))
	}
	return fmt.Sprintf("rollout %s failed on %s: %s", f.Rollout, f.Host, f.Why)
}

// Fail returns the record after a failure.
func (f Failure) Fail(why string, findings ...verdict.Finding) Failure {
	f.Why = summarize(why)
	f.Findings = slices.Clone(findings)
	for i := range f.Findings {
		f.Findings[i].Log = nil
	}
	return f.After(Failed)
}

// EndsWithLogin reports whether the host is unwell, and nothing is known but that it did not admit the controller.
func (f Failure) EndsWithLogin() bool {
	return f.State().IsUnwell() && len(f.Findings) == 0 && !f.Latent
}

// OwedSoak returns the length of the soak that the host must pass again, because it has failed one. Otherwise, it returns 0.
func (f Failure) OwedSoak() time.Duration {
	if f.State() < Failed {
		return 0
	}
	return f.SoakTime
}

// Touches reports whether the rollout changes a resource.
func (f Failure) Touches(id string) bool {
	_, changes := f.Changes[id]
	return changes
}

// IsCopyOf reports whether two records are about the same host and rollout.
func (f Failure) IsCopyOf(other Failure) bool {
	return f.Rollout == other.Rollout && f.Host == other.Host
}

// withheld is the cause of a failure in the copies of other hosts.
const withheld = "that host has the details"

// For returns the record without what a host need not know about another.
func (f Failure) For(host string) Failure {
	if f.Host != host {
		f.Findings = nil
		f.Projects = nil
		f.Destination = ""
		f.Why = withheld
	}
	return f
}

// maxWhy limits Failure.Why, in characters.
const maxWhy = 400

func summarize(text string) string {
	text = strings.ReplaceAll(strings.TrimSpace(text), "\n", "; ")
	characters := []rune(strings.Join(strings.Fields(text), " "))
	if len(characters) > maxWhy {
		return string(characters[:maxWhy-1]) + "…"
	}
	return string(characters)
}

// Failures is a list without copies, the oldest first.
type Failures []Failure

// With returns the list with more records. Copies are joined, so that no knowledge is lost in whichever order they arrive.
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
	lacksCause := known.Why == "" || known.Why == withheld
	hasFindings := len(known.Findings) == 0 && len(other.Findings) > 0
	if other.Why != "" && (lacksCause || hasFindings) {
		known.Why = other.Why
		known.Findings = other.Findings
		known.Projects = other.Projects
		known.Unchanged = other.Unchanged
		known.NothingToRestore = other.NothingToRestore
	}
	if known.Baseline == nil && !other.SoakEnds.IsZero() {
		known.SoakEnds = other.SoakEnds
		known.Baseline = other.Baseline
		known.Applied = other.Applied
	}
	if len(known.Changes) == 0 {
		known.Changes = other.Changes
	}
	known.Destination = cmp.Or(known.Destination, other.Destination)
	known.SoakTime = max(known.SoakTime, other.SoakTime)
	known.Run = cmp.Or(known.Run, other.Run)
	known.Latent = known.Latent || other.Latent
	known.Superseded = known.Superseded || other.Superseded
	return known.After(other.State())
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

// FirstAttempt returns the oldest failure of a host that a later rollout has repeated, and whose
// change can still be undone. Its Rollout is empty if there is none.
func (all Failures) FirstAttempt(host, later string) Failure {
	own := all.Of(host)
	at := slices.IndexFunc(own, func(f Failure) bool { return f.Rollout == later })
	if at < 0 {
		return Failure{}
	}

	for _, f := range own.Where(State.IsUnwell) {
		isUndoable := !f.Unchanged && !f.NothingToRestore
		if f.Rollout < later && isUndoable && f.hasSameProblem(own[at]) {
			return f
		}
	}
	return Failure{}
}

func (f Failure) hasSameProblem(other Failure) bool {
	if len(f.Findings) == 0 || len(other.Findings) == 0 {
		return f.Why == other.Why
	}
	return f.Findings[0].Kind == other.Findings[0].Kind && f.Findings[0].Subject == other.Findings[0].Subject
}

// Reminder returns a sentence about a host's last change, if that has failed and still lacks its proof although the host is well again. It
// considers the records that match, and returns "" if there is none.
func (all Failures) Reminder(matches func(Failure) bool) string {
	for _, f := range slices.Backward(all) {
		isLastAttempt := f.State() == Recovered && !f.Superseded
		if isLastAttempt && matches(f) {
			return "an earlier attempt failed, and was undone or repaired: " + f.Why
		}
	}
	return ""
}

// Has reports whether the list has a record in its present state.
func (all Failures) Has(f Failure) bool {
	return slices.ContainsFunc(all, func(known Failure) bool { return known.IsCopyOf(f) && known.State() == f.State() })
}

// Filter returns the records that match.
func (all Failures) Filter(matches func(Failure) bool) Failures {
	return slices.DeleteFunc(slices.Clone(all), func(f Failure) bool { return !matches(f) })
}

// Of returns the records of one host.
func (all Failures) Of(host string) Failures {
	return all.Filter(func(f Failure) bool { return f.Host == host })
}

// Where returns the records whose state matches, such as State.IsOpen.
func (all Failures) Where(matches func(State) bool) Failures {
	return all.Filter(func(f Failure) bool { return matches(f.State()) })
}
