package view

import (
	"time"

	"gyrum.ai/internal/drift"
)

// PatchQuery asks a host to refresh its package lists and plan a patch.
type PatchQuery struct {
	// ID is a ULID. The same query is repeated until the plan is not pending.
	ID       string `json:"id"`
	Security bool   `json:"security,omitempty"`
	Reboot   bool   `json:"reboot,omitempty"`
}

// PatchPlan is what gyrum patch would do on a host.
type PatchPlan struct {
	// Pending is set while the host is planning, and Error says why there is no plan.
	Pending bool   `json:"pending,omitempty"`
	Error   string `json:"error,omitempty"`
	// Packages are installed, or removed if their version is "none". HeldBack are not.
	Packages []drift.Update `json:"packages,omitempty"`
	HeldBack []drift.Update `json:"held_back,omitempty"`
	// Notes has the reasons why the host may need more than the patch does.
	Notes []string `json:"notes,omitempty"`
	// Resources has the managed resources that are expected to be restarted or restored.
	Resources []string `json:"resources,omitempty"`
	// Drifted has the resources that differ already. A patch leaves them to an apply.
	Drifted []string `json:"drifted,omitempty"`
	// Reboot is set if the plan ends with a reboot, provided that one is due then. RebootDue says why one is due already.
	Reboot    bool   `json:"reboot,omitempty"`
	RebootDue string `json:"reboot_due,omitempty"`
}

// Acts reports whether the plan changes the host.
func (p *PatchPlan) Acts() bool {
	return p.Error == "" && (len(p.Packages)+len(p.Resources) > 0 || p.Reboot)
}

// Versions returns NAME=VERSION for each package.
func (p *PatchPlan) Versions() (versions []string) {
	for _, u := range p.Packages {
		versions = append(versions, u.Name+"="+u.To)
	}
	return versions
}

// UpdateTotals counts hosts by their patch level.
type UpdateTotals struct {
	Pending, Security, RebootDue, Unknown int
	// OldestLists is the earliest time at which one of them has fetched its package lists.
	OldestLists time.Time
}

// UpdateTotals sums up the updates of the selected hosts.
func (f *Fleet) UpdateTotals() (t UpdateTotals) {
	for i := range f.Hosts {
		u := f.Hosts[i].Updates
		if u != nil && u.RebootDue != "" {
			t.RebootDue++
		}
		if u == nil || u.Pending == nil || u.Security == nil {
			t.Unknown++
			continue
		}
		t.Pending += min(*u.Pending, 1)
		t.Security += min(*u.Security, 1)
		if !u.ListsAt.IsZero() && (t.OldestLists.IsZero() || u.ListsAt.Before(t.OldestLists)) {
			t.OldestLists = u.ListsAt
		}
	}
	return t
}
