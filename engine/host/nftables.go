package host

import (
	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/system/confine"
)

var nftablesCapabilities = []Capability{
	{
		Name: "nftables_state", Side: Read, Live: true, privilege: confine.Firewall, Keys: []string{"id"}, DependsOn: []string{"family", "name", "rules", "state"}, Handler: ask(liveQuery(nftables.State)),
		Doc: "compares the resource's table in the kernel, and the files that load it at boot, with the declared rules",
	},
	{
		Name: "nftables_remove", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do(liveEffect(nftables.Change)),
		Doc: "deletes the resource's table and the files that load it",
	},
	{
		Name: "nftables_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(nftables.Change)),
		Doc: "replaces the resource's table in one transaction, and writes the files that load it at boot",
	},
}

// ChangeUnitFile marks the daemon-reload that a change of a file makes due, and then performs the change.
func (w liveWriter) ChangeUnitFile(id, p string, perform func() error) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.r.cfg.Units.Forget()
	if _, err := w.markReloads([]*change{{Effect: Effect{Resource: id, Target: p}, file: &fileChange{content: true}}}); err != nil {
		return err
	}
	return perform()
}
