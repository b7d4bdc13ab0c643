package watched

import (
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
)

// HostOf returns the declarations of an engine's host.
func HostOf(e *engine.Engine, adoptCommand string) Host {
	declared := e.Pruner().Declared()
	return Host{Resources: e.Target().Resources, AdoptCommand: adoptCommand, Ignores: func(path string) bool { return declared(drift.File, path) }}
}
