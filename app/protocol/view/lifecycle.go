package view

import (
	"encoding/json"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/internal/util/canonical"
)

// Release is a published catalog with the number of selected hosts for which it is the newest.
type Release struct {
	Revision string    `json:"revision,omitempty"`
	At       time.Time `json:"at"`
	// Stage is the filter of a release that was published for some hosts only.
	Stage string `json:"stage,omitempty"`
	Hosts int    `json:"hosts"`
}

// Pool is a host record that serves as the template for any number of machines.
type Pool struct {
	Name string `json:"name"`
	// Members counts all machines of the pool, whichever the filter selects.
	Members int `json:"members"`
	// Approval is the rollout that approved the state for new members, if there is one. Current reports whether that state is the published one.
	Approval string `json:"approval,omitempty"`
	Current  bool   `json:"current"`
}

// PoolStates has the published and the approved catalog of a pool.
type PoolStates struct {
	// Digest is the published catalog digest, and Files has the SHA-256 of each published file.
	Digest   string              `json:"digest"`
	Files    map[string]string   `json:"files"`
	Approved *approval.PoolState `json:"approved,omitempty"`
}

// Restoration says whether a host has undone a rollout. Unlike a result, it can change after the rollout has ended.
type Restoration struct {
	Host string `json:"host"`
	// State is message.RestoreRunning, RestoreDone or RestoreFailed.
	State string `json:"state"`
	Why   string `json:"why,omitempty"`
}

// UndoPlan is what a host would do to restore its state before a rollout.
type UndoPlan struct {
	Changes []Change `json:"changes,omitempty"`
	// Lost lists what cannot be restored, and Later what has changed again since the rollout and would be restored anyway.
	Lost  []string `json:"lost,omitempty"`
	Later []string `json:"later,omitempty"`
	// Error says why there is no plan.
	Error string `json:"error,omitempty"`
}

// Digest returns the change digest of undoing a rollout. It covers everything that approvers see of the plan, and never equals the
// digest of an ordinary change, so a host that does not know undo approvals refuses them.
func (p *UndoPlan) Digest(rollout string) string {
	raw, _ := json.Marshal(p) // only strings, flags and valid times
	if sorted, err := canonical.Transform(raw); err == nil {
		raw = sorted
	}
	return canonical.Digest(append([]byte("undo "+rollout+" "), raw...))
}
