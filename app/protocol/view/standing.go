package view

import (
	"slices"

	"gyrum.ai/app/protocol/approval"
)

// Presence says whether a host still has what it once reported.
type Presence string

// The values of Presence.
const (
	// Persists is an item that the host's current report has.
	Persists Presence = "persists"
	// Altered is an item whose resource the current report has with another difference.
	Altered Presence = "altered"
	// Gone is an item whose resource the current report does not have.
	Gone Presence = "gone"
	// Unknown is an item of a host of which the hub has no current and complete report.
	Unknown Presence = "unknown"
)

// Item is an item of a stored report.
type Item struct {
	Change
	// Presence is persists, altered, gone or unknown.
	Presence Presence `json:"presence,omitempty"`
}

// PendingChange is a change on all hosts that have it.
type PendingChange struct {
	Change
	// Unknown has the hosts that had the change in their last report, which is no longer current.
	Unknown []string `json:"unknown,omitempty"`
}

// Causes returns the changes that make another one necessary on some of its hosts.
func (f *Fleet) Causes(of *Change) (causes []Change) {
	for _, c := range f.Changes {
		isShared := func(host string) bool { return slices.Contains(of.Hosts, host) }
		if slices.Contains(of.BecauseOf, c.Resource.ID) && slices.ContainsFunc(c.Hosts, isShared) {
			causes = append(causes, c)
		}
	}
	return causes
}

// FailedChange returns the rollout in which one of some changes has failed, or nil if none has, or
// each has succeeded since. all has the newest rollout first.
func FailedChange(changes []Change, all []Rollout) *Rollout {
	for _, change := range changes {
		// A restart has the same digest whatever causes it, so only its cause identifies a change.
		isCause := func(other Change) bool { return slices.Contains(change.BecauseOf, other.Resource.ID) }
		if slices.ContainsFunc(changes, isCause) {
			continue
		}
		for i, r := range all {
			if !r.Includes(change) {
				continue
			}
			if r.Failure() != nil {
				return &all[i]
			}
			if r.Record.State == approval.Done {
				break
			}
		}
	}
	return nil
}

// FailedPatch returns the rollout in which a patch has failed, or nil if it has not, or has
// succeeded since. Two patches are the same if they share a version, or if both only reboot.
func FailedPatch(patch *approval.Patch, all []Rollout) *Rollout {
	for i, r := range all {
		old := r.Text.Patch
		if old == nil || !r.Record.Ended() {
			continue
		}
		same := slices.ContainsFunc(old.Versions, func(v string) bool { return slices.Contains(patch.Versions, v) }) ||
			len(patch.Versions) == 0 && patch.Reboot && old.Reboot && len(old.Versions) == 0
		if same && r.Failure() != nil {
			return &all[i]
		} else if same && r.Record.State == approval.Done {
			return nil
		}
	}
	return nil
}
