package declares

import (
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
)

// HealthCommand returns the program and the arguments in health.run of a unit or a Compose project,
// or nil.
func HealthCommand(res *drift.Resource) []string {
	isProbed := res.Traits().OwnsA(drift.Unit) || livestate.IsProject(res)
	if !isProbed || res.Field("health") == nil {
		return nil
	}
	argv, _ := CommandLine(canonical.Members(res.Field("health")).Get("run")) // a probe need not have one
	return argv
}
