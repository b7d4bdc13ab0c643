package view

import (
	"cmp"
	"slices"

	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// Omission is something that a rollout selects but cannot bring into sync.
type Omission struct {
	Hosts []string `json:"hosts"`
	// Resource is the ID of a blocked resource. It is empty if the hosts are left out entirely.
	Resource string `json:"resource,omitempty"`
	Why      string `json:"why"`
}

// LeftOut returns the hosts without a usable report, and the blocked resources of a selection.
func (f *Fleet) LeftOut(s plan.Selection) (all []Omission) {
	var unknown, outdated []string
	for _, h := range f.Hosts {
		unchecked := h.State == filter.Error && !slices.ContainsFunc(f.Changes, func(c Change) bool { return slices.Contains(c.Hosts, h.Name) })
		switch {
		case h.Behind && h.Outdated:
			outdated = append(outdated, h.Name)
		case h.State == filter.Silent || h.State == filter.New || h.Behind || unchecked:
			unknown = append(unknown, h.Name)
		}
	}
	if len(unknown) > 0 {
		all = append(all, Omission{Hosts: unknown, Why: "no current check"})
	}
	if len(outdated) > 0 {
		all = append(all, Omission{Hosts: outdated, Why: "gyrum is too old for the published catalog; upgrade it"})
	}
	for _, c := range f.Changes {
		if c.Digest == "" && c.Severity != drift.SeverityWarn && s.Keeps(drift.Resource{Type: c.Resource.Type, ID: c.Resource.ID, Role: c.Role}) {
			all = append(all, Omission{Hosts: c.Hosts, Resource: c.Resource.ID, Why: cmp.Or(c.Blocked, c.Reason.Text)})
		}
	}
	return all
}
