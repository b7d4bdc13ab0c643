package engine

import (
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/confine"
)

// AllPrivileges is the most that Privileges returns, apart from confine.AnySocket.
const AllPrivileges = confine.Firewall | confine.SetUser

// Privileges returns the Linux capabilities that a check of this host needs besides reading files.
func (e *Engine) Privileges() (needed confine.Extra) {
	resources := slices.Clip(e.target.Resources)
	remains, _ := e.Pruner().DroppedAccess() // Leftovers returns the error
	for _, r := range remains {
		resources = append(resources, r.Earlier)
	}
	for query, privilege := range privileges {
		if slices.ContainsFunc(resources, func(r drift.Resource) bool { return e.store.Observes(r.Type, query) }) {
			needed |= privilege
		}
	}
	if e.Judge().Containers().ReadsFirewall(e.target.Resources) {
		needed |= confine.Firewall
	}
	types := map[string]bool{}
	for i := range e.target.Resources {
		types[e.target.Resources[i].Type] = true
	}
	for typ := range types {
		if (templates{e.store}).Of(typ).HasSocket() {
			needed |= confine.AnySocket
		}
	}
	return needed
}
