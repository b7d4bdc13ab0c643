package engine

import (
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/confine"
)

// AllPrivileges is the most that Privileges returns.
const AllPrivileges = confine.Firewall | confine.SetUser

// Privileges returns the Linux capabilities that a check of this host needs besides reading files.
func (e *Engine) Privileges() (needed confine.Extra) {
	for i := range e.target.Resources {
		if traits := e.target.Resources[i].Traits(); traits.Checks(drift.ConflictNftables) || traits.Checks(drift.ConflictUFW) {
			needed |= confine.Firewall
		}
		if e.store.Observes(e.target.Resources[i].Type, "postgres_role", "postgres_database") {
			needed |= confine.SetUser
		}
	}
	return needed
}
