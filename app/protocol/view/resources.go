package view

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

// Declared has declared resources of a host, as its newest report describes them.
type Declared struct {
	// At is when the host last reported these states and versions.
	At time.Time `json:"at,omitzero"`
	// LastKnown is set if the states may have changed since: the host is silent, or its report is stale.
	LastKnown bool `json:"last_known,omitempty"`
	// Unknown says why the hub lacks the states of the resources, or the resources themselves.
	Unknown   string     `json:"unknown,omitempty"`
	Resources []Resource `json:"resources"`
	// More counts further resources that a search asks for. The host's page has them.
	More int `json:"more,omitempty"`
}

// Resource is a declared resource on one host.
type Resource struct {
	ID string `json:"id"`
	// State is a word of the resource's type, such as installed or absent, or it is unknown.
	State   string `json:"state"`
	Version string `json:"version,omitempty"`
	// Role and Sync are not set in a list of hosts. Sync is in-sync, drift, error, warn or ignored.
	Role string `json:"role,omitempty"`
	Sync string `json:"sync,omitempty"`
}

// Ignored is the Sync of a resource that the host leaves alone.
const Ignored = "ignored"

// NewResource returns a resource in the state in which a host has found it.
func NewResource(id string, found drift.State) Resource {
	return Resource{ID: id, State: cmp.Or(found.Word, filter.Unknown), Version: found.Version}
}

// Found returns the state with the version, such as "installed 1.2".
func (r Resource) Found() string { return strings.TrimSpace(r.State + " " + r.Version) }

// ResourcesOf returns all declared resources of a report, sorted by role.
func ResourcesOf(r *message.Report) []Resource {
	syncs := map[string]string{}
	for i := range r.Items {
		syncs[r.Items[i].Resource.ID] = string(r.Items[i].Severity)
	}
	if r.Status != nil {
		for _, ignored := range r.Status.Ignored {
			syncs[ignored.Resource] = Ignored
		}
	}

	all := []Resource{}
	for _, role := range slices.Sorted(maps.Keys(r.Resources)) {
		for id, found := range r.DeclaredBy(role) {
			resource := NewResource(id, found)
			resource.Role, resource.Sync = role, cmp.Or(syncs[id], string(filter.InSync))
			all = append(all, resource)
		}
	}
	return all
}

// Search explains the result of a filter that asks for resources.
type Search struct {
	// Undecided counts the hosts that are left out because a state for which the filter asks is unknown.
	Undecided int          `json:"undecided"`
	Notes     []SearchNote `json:"notes,omitempty"`
}

// SearchNote says why a search finds less or more than people may expect.
type SearchNote struct {
	Text string `json:"text"`
	// Try is a filter that may be more useful.
	Try string `json:"try,omitempty"`
}
