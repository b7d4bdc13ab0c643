package message

import (
	"maps"
	"strings"
)

// MaxDiffLines is how many lines of one diff a host sends. It adds a notice to a diff of that
// length, for programs that do not read Unshown. Hosts up to 0.11.0 add none.
const MaxDiffLines = 400

// Unshown says what is missing from the diff of a file.
type Unshown struct {
	Reason UnshownReason `json:"reason"`
	// Lines counts the changed lines that are missing. It is 0 if their number is unknown.
	Lines int `json:"lines,omitempty"`
}

// UnshownReason is why changed lines are missing from a diff. It tells nothing about their text.
type UnshownReason string

// The reasons that a host reports.
const (
	DiffTooLong    UnshownReason = "diff-too-long"
	ReportTooLarge UnshownReason = "report-too-large"
	FileTooLarge   UnshownReason = "file-too-large"
	FileNotText    UnshownReason = "not-text"
	FilePrivate    UnshownReason = "not-world-readable"
	FileForSecrets UnshownReason = "used-for-secrets"
	SecretContent  UnshownReason = "secret"
	NotCompared    UnshownReason = "not-compared"
)

// The reasons that a hub adds.
const (
	// DiffMayBeCut marks a diff that has MaxDiffLines lines and no notice.
	DiffMayBeCut UnshownReason = "may-be-cut"
	// DiffNotKept marks a diff for which the record of a rollout had no room.
	DiffNotKept UnshownReason = "not-kept"
)

// ChangedLines counts the added and the removed lines in a unified diff.
func ChangedLines(diff string) (n int) {
	for line := range strings.Lines(diff) {
		if line[0] == '+' || line[0] == '-' {
			n++
		}
	}
	return n
}

// AllUnshown returns what is missing from a report once its diffs have been dropped.
func AllUnshown(diffs map[string]string, before map[string]Unshown) map[string]Unshown {
	all := map[string]Unshown{}
	maps.Copy(all, before)
	for id, diff := range diffs {
		all[id] = Unshown{Reason: ReportTooLarge, Lines: ChangedLines(diff) + before[id].Lines}
	}
	return all
}
