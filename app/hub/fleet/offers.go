package fleet

import (
	"slices"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
)

// This file decides which commands the pages offer. It follows the rules by which gyrum fleet
// refuses them.

const retryFlag = " --retry-failed"

// Offered is what a person can do about a change.
type Offered struct {
	// Command approves the change. It is empty if no approval would be accepted or have an effect.
	Command string
	// FailedIn is the rollout in which the change has failed, which Command then retries.
	FailedIn string
	// WaitsFor is a running rollout that has to end before the change can be approved.
	WaitsFor string
}

// ApprovalOf returns how to approve a change of a view. A change that only follows from another one
// is approved with that.
func (f *Fleet) ApprovalOf(v *view.Fleet, c *view.Change, now time.Time) Offered {
	changes := append([]view.Change{*c}, v.Followers(c)...)
	drifts := slices.ContainsFunc(changes, func(c view.Change) bool { return c.Severity == drift.SeverityDrift })
	if c.Digest == "" || !drifts || v.Follows(c) {
		return Offered{}
	}

	var earlier []view.Rollout
	for _, r := range f.Rollouts() {
		text := view.Rollout{ID: r.ID, Record: r.Record, Text: r.Text}
		if !slices.ContainsFunc(changes, text.Includes) {
			continue
		}
		text.Progress = f.Progress(r, now)
		if r.Record.State == approval.Running && text.HasAny(c.Hosts) {
			return Offered{WaitsFor: r.ID}
		}
		earlier = append(earlier, text)
	}

	offer := Offered{Command: "gyrum fleet approve --change " + c.Key}
	if failed := view.FailedChange(changes, earlier); failed != nil {
		offer.Command += retryFlag
		offer.FailedIn = failed.ID
	}
	return offer
}

// PatchCommand returns the command that installs the updates of a host and reboots it if that is
// due. It is empty if there is nothing to do, or if the command would be refused.
func (f *Fleet) PatchCommand(h view.Host, updates []drift.Update, now time.Time) string {
	if h.Updates == nil || !h.CanPatch || h.Behind {
		return ""
	}
	patch := &approval.Patch{Reboot: h.Updates.RebootDue != ""}
	for _, u := range updates {
		if u.HeldBack == "" {
			patch.Versions = append(patch.Versions, u.Name+"="+u.To)
		}
	}
	if len(patch.Versions) == 0 && !patch.Reboot {
		return ""
	}

	var earlier []view.Rollout
	for _, r := range f.Rollouts() {
		if r.Patch == nil {
			continue
		}
		if r.Record.State == approval.Running && r.targets[h.Name] != "" {
			return ""
		}
		earlier = append(earlier, view.Rollout{Record: r.Record, Text: r.Text, Progress: f.Progress(r, now)})
	}

	command := "gyrum fleet patch " + h.Name
	if patch.Reboot {
		command += " --reboot"
	}
	if view.FailedPatch(patch, earlier) != nil {
		command += retryFlag
	}
	return command
}

// Approved returns a function that returns the approval which brings a change to all its hosts. It
// is empty if there is none.
func (f *Fleet) Approved(now time.Time) func(c *view.Change) string {
	type covered struct {
		id    string
		hosts map[string]bool
	}
	byChange := map[string][]covered{}
	for _, ro := range f.Rollouts() {
		if ro.Record.State != approval.Running || now.After(ro.NotAfter) {
			continue
		}
		hosts := map[string]bool{}
		for _, p := range f.Progress(ro, now) {
			hosts[p.Host] = !p.Result.Final()
		}
		for _, what := range ro.What {
			byChange[what.Digest] = append(byChange[what.Digest], covered{ro.ID, hosts})
		}
	}
	return func(c *view.Change) string {
		for _, some := range byChange[c.Digest] {
			if !slices.ContainsFunc(c.Hosts, func(host string) bool { return !some.hosts[host] }) {
				return some.id
			}
		}
		return ""
	}
}
