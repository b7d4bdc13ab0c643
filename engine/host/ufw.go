package host

import (
	"context"
	"errors"

	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/system/confine"
)

var ufwCapabilities = []Capability{
	{
		Name: "ufw_state", Side: Read, Live: true, privilege: confine.Firewall, Keys: []string{"id"}, Handler: ask(liveQuery(ufw.State)),
		DependsOn: []string{"name", "action", "direction", "proto", "port", "from", "to", "interface", "policy", "outgoing", "routed", "only_declared", "keep_bans", "previous", "state"},
		Doc:       "compares ufw's saved configuration and the rules in the kernel with the resource's rule or policy",
	},
	{
		Name: "ufw_remove", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do(liveEffect(ufw.Change)),
		Doc: "deletes the resource's rule, or disables ufw if the resource declares the policy",
	},
	{
		Name: "ufw_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(ufw.Change)),
		Doc: "saves and loads the resource's rule, or sets the policy and enables ufw",
	},
}

func (w liveWriter) EnableUnit(ctx context.Context, id, unit string) error {
	return errors.Join(w.cfg.Units.Unmask(ctx, unit), w.cfg.Units.Enable(ctx, unit), w.reload(ctx, &unitChange{unit, id}))
}
