// Package view has what a hub shows: on its pages, as JSON, and to gyrum fleet.
package view

import (
	"slices"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// Fleet is the fleet at one moment, as far as a filter selects it.
type Fleet struct {
	// Total counts all hosts, and States those that the filter selects.
	Total  int                  `json:"total"`
	States map[filter.State]int `json:"states"`
	Hosts  []Host               `json:"hosts"`
	// Changes are the things that differ, the most hosts first.
	Changes []Change `json:"changes"`
	// Revision is the commit of the newest release for all hosts, and ReleasedAt is when it was made.
	Revision   string    `json:"revision,omitempty"`
	ReleasedAt time.Time `json:"released_at,omitzero"`
	// Releases are those of the selected hosts, the newest first. There are several while one is staged.
	Releases []Release `json:"releases,omitempty"`
	// Pools are those whose host record the filter selects.
	Pools []Pool `json:"pools,omitempty"`
	// Unknown has the hosts that a plan could not cover, with the cause.
	Unknown map[string]string `json:"unknown,omitempty"`
	// Rollouts are the open and recent ones of these hosts. Only gyrum fleet status adds them.
	Rollouts []Rollout `json:"rollouts,omitempty"`
	// Search is set if the filter asks for resources.
	Search *Search `json:"search,omitempty"`
}

// Count returns how many hosts a filter for a state finds. Unlike States, it counts a host with drift
// and an error for both.
func (f *Fleet) Count(state filter.State) int {
	if state != filter.Drift {
		return f.States[state]
	}

	n := 0
	for i := range f.Hosts {
		if f.Hosts[i].Drifts() {
			n++
		}
	}
	return n
}

// ExitCode returns what gyrum check would return for all hosts together. A host that does not report, or never did, is an error.
func (f *Fleet) ExitCode() int {
	switch s := f.States; {
	case s[filter.Error]+s[filter.Silent]+s[filter.New] > 0:
		return drift.ExitError
	case s[filter.Drift]+s[filter.OldCatalog] > 0:
		return drift.ExitDrift
	}
	return drift.ExitOK
}

// Outdated returns the names of the hosts whose gyrum is too old for the hub.
func (f *Fleet) Outdated() []string {
	var names []string
	for i := range f.Hosts {
		if f.Hosts[i].Outdated {
			names = append(names, f.Hosts[i].Name)
		}
	}
	return names
}

// Plans returns the change digest of each host on which something can be applied, for a part of the changes.
func (f *Fleet) Plans(s plan.Selection) map[string]string {
	digests, drifts := map[string][]string{}, map[string]bool{}
	for i := range f.Changes {
		c := &f.Changes[i]
		if c.Digest == "" || !s.Keeps(drift.Resource{Type: c.Resource.Type, ID: c.Resource.ID, Role: c.Role}) {
			continue
		}
		for _, host := range c.Hosts {
			digests[host], drifts[host] = append(digests[host], c.Digest), drifts[host] || c.Severity == drift.SeverityDrift
		}
	}
	plans := map[string]string{}
	for host := range drifts {
		if drifts[host] {
			plans[host] = plan.Together(digests[host])
		}
	}
	return plans
}

// Followers returns the changes that are necessary because of another one, on the same hosts.
func (f *Fleet) Followers(of *Change) []Change {
	var all []Change
	for _, c := range f.Changes {
		if slices.Contains(c.BecauseOf, of.Resource.ID) && slices.ContainsFunc(c.Hosts, func(h string) bool { _, has := slices.BinarySearch(of.Hosts, h); return has }) {
			all = append(all, c)
		}
	}
	return all
}

// Follows reports whether a change is necessary only because of others, on all its hosts.
func (f *Fleet) Follows(c *Change) bool {
	if len(c.BecauseOf) == 0 {
		return false
	}
	covered := map[string]bool{}
	for i := range f.Changes {
		if cause := &f.Changes[i]; cause.Digest != "" && slices.Contains(c.BecauseOf, cause.Resource.ID) {
			for _, host := range cause.Hosts {
				covered[host] = true
			}
		}
	}
	return !slices.ContainsFunc(c.Hosts, func(host string) bool { return !covered[host] })
}

// Keep drops all changes that are not applied on some hosts with a selection.
func (f *Fleet) Keep(hosts []string, s plan.Selection) {
	var kept []Change
	for _, c := range f.Changes {
		c.Hosts = slices.DeleteFunc(slices.Clone(c.Hosts), func(h string) bool { return !slices.Contains(hosts, h) })
		if len(c.Hosts) > 0 && c.Digest != "" && s.Keeps(drift.Resource{Type: c.Resource.Type, ID: c.Resource.ID, Role: c.Role}) {
			kept = append(kept, c)
		}
	}
	f.Changes = kept
}

// The values of Host.Health.
const (
	Healthy  = "healthy"
	Degraded = "degraded"
)

// Host is a host as lists show it.
type Host struct {
	Name  string       `json:"name"`
	State filter.State `json:"state"`
	// Since is when the host came into this state, as far as the hub knows.
	Since time.Time `json:"since,omitzero"`
	Seen  time.Time `json:"seen,omitzero"`
	// Joined is when the host joined the hub. It is zero if it has not.
	Joined time.Time `json:"joined,omitzero"`
	// Reported is when the host last found what is shown here.
	Reported time.Time `json:"reported,omitzero"`
	// Differs counts what differs, and Blocked what nobody can apply without doing something else first.
	Differs int               `json:"differs"`
	Blocked int               `json:"blocked"`
	Roles   []string          `json:"roles"`
	Labels  map[string]string `json:"labels,omitempty"`
	// Revision is the commit of the catalog that the host has, and Digest what it uses of it.
	Revision string `json:"revision,omitempty"`
	Digest   string `json:"digest,omitempty"`
	Gyrum    string `json:"gyrum,omitempty"`
	OS       string `json:"os,omitempty"`
	// Sync is the result of the last check alone: in-sync, drift, old-catalog or error. It is empty if unknown.
	Sync filter.State `json:"sync,omitempty"`
	// Health is healthy or degraded, as gyrum doctor found at the last check. It is empty if unknown. Finding is the first problem.
	Health  string `json:"health,omitempty"`
	Finding string `json:"finding,omitempty"`
	// Pool is the pool of which the host is a member, and Stage the filter of its release, if that is staged.
	Pool  string `json:"pool,omitempty"`
	Stage string `json:"stage,omitempty"`
	// ReleasedAt is the date of the hub's release for the host, and Settings identifies the host's catalog.yaml in it.
	ReleasedAt time.Time `json:"released_at,omitzero"`
	Settings   string    `json:"settings,omitempty"`
	// Behind is set if the host's last report is about another catalog than that release.
	Behind bool `json:"behind,omitempty"`
	// CanUndo is set if the host's gyrum can undo rollouts, which it can unless it is Outdated.
	CanUndo bool `json:"can_undo,omitempty"`
	// CanPatch is set if the host's gyrum can patch in a rollout, which it can unless it is
	// Outdated.
	CanPatch bool `json:"can_patch,omitempty"`
	// Updates is nil if the host is silent or does not report them. Only the host's report lists the packages.
	Updates *drift.Updates `json:"updates,omitempty"`
	// Outdated is set if the host's gyrum is too old for the hub, so that rollouts leave it out.
	Outdated bool `json:"outdated,omitempty"`
	// Dropped counts the resources that gyrum applied and the catalog no longer declares.
	Dropped int `json:"dropped,omitempty"`
	// Pending is set if a mount takes effect only at the next boot. That is no drift, so it does not change State.
	Pending bool `json:"pending,omitempty"`
	// Paused says why nothing can be applied on the host now.
	Paused string `json:"paused,omitempty"`
	// Stale says why the last report may be out of date although the host sends heartbeats.
	Stale string `json:"stale,omitempty"`
	// Note says in a sentence why the host is in this state, if that is not obvious.
	Note string `json:"note,omitempty"`
	// Declared has all declared resources on the host's page, and in a list those that the filter asks for.
	Declared *Declared `json:"declared,omitempty"`
}

// Drifts reports whether the host is known to have drift now, whether or not it also has an error.
func (h *Host) Drifts() bool {
	return h.State == filter.Drift || h.Sync == filter.Drift || h.Sync == filter.Error && h.Differs > h.Blocked
}

// HostPage is everything that the hub knows of one host.
type HostPage struct {
	Host
	Report *message.Report `json:"report,omitempty"`
	// History has the last reports, the newest last.
	History []Past `json:"history"`
	// Record is from the newest catalog that was published for all hosts.
	Record release.Record `json:"record,omitzero"`
	// Rollouts has the host's newest rollouts, the newest first.
	Rollouts []HostRollout `json:"rollouts,omitempty"`
	// Timeline has the newest periods, the newest first.
	Timeline []Period `json:"timeline,omitempty"`
	Cut      Cut      `json:"cut,omitzero"`
}

// Cut says which lists about a host are not complete.
type Cut struct {
	// History, Timeline and Rollouts are set if there were older entries.
	History  bool `json:"history,omitempty"`
	Timeline bool `json:"timeline,omitempty"`
	Rollouts bool `json:"rollouts,omitempty"`
	// Applies and Findings are set if the report has as many as it can have, so that there may be more.
	Applies  bool `json:"applies,omitempty"`
	Findings bool `json:"findings,omitempty"`
	// Packages is set if the report lists fewer updates than it counts.
	Packages bool `json:"packages,omitempty"`
	// UpdateNotes is set if the report has more notes about updates than the field updates.
	UpdateNotes bool `json:"update_notes,omitempty"`
}

// NoteReport sets the fields that depend on the report of a host.
func (c *Cut) NoteReport(r *message.Report, host *Host) {
	c.Applies = len(r.Applies) >= message.MaxApplies
	c.Findings = r.Health != nil && len(r.Health.Findings) >= message.MaxFindings
	if u := r.Updates; u != nil {
		c.Packages = u.Pending != nil && *u.Pending > len(u.Packages)
		c.UpdateNotes = host.Updates != nil && len(host.Updates.Notes) < len(u.Notes)
	}
}

// Past is an earlier report.
type Past struct {
	ID    uint64    `json:"id"`
	At    time.Time `json:"at"`
	Found string    `json:"found"`
}

// The kinds of events about applies that no approval began.
const (
	Applied     = "host-applied"
	ApplyFailed = "apply-failed"
	// Interrupted is an apply that ended before its end, and that no later one has finished.
	Interrupted = "apply-interrupted"
)

// Event is something that people, hosts or rollouts did, for the pages and for audits.
type Event struct {
	At time.Time `json:"at"`
	// Kind is a stable word such as host-joined.
	Kind string `json:"kind"`
	// Who did it. It is empty for the hub itself.
	Who      string `json:"who,omitempty"`
	Host     string `json:"host,omitempty"`
	Approval string `json:"approval,omitempty"`
	Text     string `json:"text"`
}

// Released is the answer to a release.
type Released struct {
	// Missing are the files that the hub needs before the release counts.
	Missing []string `json:"missing"`
	Hosts   int      `json:"hosts"`
}

// Role is what a person may do.
type Role string

// The roles. Each may do what those before it may do.
const (
	Viewer   Role = "viewer"
	Approver Role = "approver"
	Admin    Role = "admin"
)

// Roles lists the roles.
func Roles() []Role { return []Role{Viewer, Approver, Admin} }

// Session is somebody who has signed in.
type Session struct {
	// Listed is set for somebody whom the hub's configuration lists. It then says which role that person has.
	Listed bool `json:"listed,omitempty"`
	// Release identifies the release that somebody may send who has no other role.
	Release string    `json:"release,omitempty"`
	Name    string    `json:"name"`
	Role    Role      `json:"role"`
	Until   time.Time `json:"until"`
}

// May reports whether a session has a role.
func (s *Session) May(role Role) bool {
	return s != nil && slices.Index(Roles(), s.Role) >= slices.Index(Roles(), role)
}

// SignIn proves with a key of OpenSSH who somebody is.
type SignIn struct {
	At        time.Time `json:"at"`
	Signature string    `json:"signature"`
}

// Signed returns what is signed. It names the hub, so that no other hub can use it.
func (s *SignIn) Signed(pin string) []byte {
	return []byte("sign in to gyrum-hub " + pin + " at " + s.At.UTC().Format(time.RFC3339))
}

// SignedIn is the answer to SignIn.
type SignedIn struct {
	Token string `json:"token"`
	Session
	// Revision is the git commit of the catalog that the hub has. It is for somebody who announces a release.
	Revision string `json:"revision,omitempty"`
}

// Hub is what a hub says about itself to everybody.
type Hub struct {
	// Pin is the fingerprint of its key.
	Pin     string `json:"pin"`
	Version string `json:"version"`
}

// Health is one thing that a hub needs.
type Health struct {
	Name string `json:"name"`
	Good bool   `json:"good"`
	Text string `json:"text"`
}

// HubHealth is what a hub needs, and what its people should know in time.
type HubHealth struct {
	Checks []Health `json:"checks"`
	// Versions are those of gyrum on the hosts.
	Versions []Version `json:"versions"`
	// Ending has what ends soon.
	Ending []Ending `json:"ending"`
}

// Version is a version of gyrum with the number of its hosts.
type Version struct {
	Gyrum string `json:"gyrum"`
	Hosts int    `json:"hosts"`
}

// Ending is something that ends soon on some hosts.
type Ending struct {
	// What ends: the credentials of hosts, or the time in which a resource is ignored.
	What  string    `json:"what"`
	Until time.Time `json:"until"`
	Hosts []string  `json:"hosts"`
}

// Link is the path of a page with which somebody signs in once.
type Link struct {
	Path string `json:"path"`
}

// Tape is the newest tape of a host, as package tape writes it.
type Tape struct {
	Host string `json:"host"`
	Tape []byte `json:"tape"`
	// Ciphertexts identifies the encrypted secrets that the host has, by reference.
	Ciphertexts map[string]string `json:"ciphertexts,omitempty"`
}

// Tapes are some tapes. From is where the next ones begin; it is 0 if there are none.
type Tapes struct {
	Tapes []Tape `json:"tapes"`
	From  int    `json:"from"`
}

// Admission names the key of a host that asks to join.
type Admission struct {
	Key string `json:"key"`
}
