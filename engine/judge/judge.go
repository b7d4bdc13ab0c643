// Package judge decides whether a host is worse than before a change: whether its services,
// containers and logins still work.
package judge

import (
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// Host is a machine with the resources that its catalog declares.
type Host struct {
	Resources []drift.Resource
	Resource  drift.Lookup
	// Keeper returns a function that is false for the resources which the catalog ignores now.
	Keeper func() func(drift.Resource) bool

	// Machine and Reader are nil for a tape. Model is nil unless a model stands for this machine.
	Machine  undo.Machine
	Model    undo.Machine
	Reader   *host.Reader
	StateDir string

	// IsUndo is set if the catalog is that of an undo or a cleanup.
	IsUndo bool
	// IsStrict is set if the failure of an undeclared service fails an apply.
	IsStrict bool
	IsPatch  bool
	IsImage  bool
	IsTape   bool
	// RunsCommands lets a Run execute the health commands of its plan.
	RunsCommands bool

	// LogError takes the errors that must not keep a host from being repaired, and nil.
	LogError func(error)
}
