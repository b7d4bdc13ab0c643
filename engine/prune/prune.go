// Package prune finds what a catalog has dropped: the removals that an apply plans, those that a
// failed apply puts back, and the access that remains.
package prune

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/judge"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// Pruner compares the catalog of a host with what the host has recorded of earlier ones.
type Pruner struct {
	Catalog *catalog.Catalog
	// Plan has what the catalog declares. Target also has gyrum's own role, and the removals.
	Plan     *catalog.HostPlan
	Target   plan.Target
	Resource drift.Lookup

	// Machine and Reader are nil for a tape.
	Machine  undo.Machine
	Reader   *host.Reader
	StateDir string
	Applied  undo.Applied
	Judge    judge.Host
	Now      func() time.Time

	// NewReader returns a reader for other resources, and Observer the plugins that ask it.
	NewReader func([]drift.Resource) *host.Reader
	Observer  func(context.Context, *host.Reader) *plugin.Reading
	// MayUse reports whether the catalog's lock allows the plugin of a type.
	MayUse func(typ string) bool

	// IsOn is set if plans remove what the catalog has dropped.
	IsOn bool
	// IsUndo is set if the catalog is that of an undo or a cleanup.
	IsUndo bool
	// ReportsAccess is set if the target is the whole catalog of a real host.
	ReportsAccess bool

	State *State
}

// State is what the Pruners of one open catalog share. The zero value is ready to use.
type State struct {
	removals
	// dropsNoAccess is set once DroppedAccess has found nothing. An apply cannot change that, and
	// asking again would read its whole run.
	dropsNoAccess atomic.Bool
}

// removals is what the setting prune has added to the target.
type removals struct {
	// keys has the baseline.KeyOf of each dropped resource, by the id of its removal.
	keys map[string]string
	// needs has the ids of the resources that a run must include in order to execute a removal, by
	// the id of that removal.
	needs map[string][]string
	// lastDeclared is that of plan.Options, and switched is keyed by the ids of services.
	lastDeclared map[string]json.RawMessage
	switched     map[string]switched
	// firewallUsers is that of plan.Options.
	firewallUsers map[string]bool
	// isSuspended is set if the removals are unknown.
	isSuspended bool
}
