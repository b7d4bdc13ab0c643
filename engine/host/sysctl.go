package host

import "gyrum.ai/internal/backend/sysctl"

var sysctlCapabilities = []Capability{
	{
		Name: "sysctl_state", Side: Read, Live: true, Keys: []string{"id"}, DependsOn: []string{"name", "value", "running", "state"}, Handler: ask(liveQuery(sysctl.State)),
		Doc: "returns the running value of the resource's kernel parameter, and the value that it gets at boot",
	},
	{
		Name: "sysctl_remove", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do(liveEffect(sysctl.Change)),
		Doc: "removes the persistent setting of the resource's kernel parameter, and restores the lines that it overrode",
	},
	{
		Name: "sysctl_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(sysctl.Change)),
		Doc: "sets the resource's kernel parameter now and at boot",
	},
}

func (w liveWriter) SetParameter(p, value string) error { return w.cfg.Kernel.Set(p, value) }
