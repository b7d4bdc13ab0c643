package undo

import (
	"encoding/json"
	"fmt"
	"slices"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/canonical"
)

// splitPatch returns the things to revert, and the services that a patch restarted. A patch changes the catalog's resources only to
// repair what its packages did to them, so reverting those changes would repeat the damage. Other runs revert all things.
func (result *Result) splitPatch(log *journal.Log, things []*thing) (revert, restart []*thing) {
	var own, packages []string
	for _, it := range log.Items {
		if it.Role == drift.PatchRole {
			own = append(own, it.Resource.ID)
		}
	}
	if len(own) == 0 {
		return things, nil
	}
	starts := func(e host.Effect) bool { return e.Name == "unit_restart" || e.Name == "unit_start" }
	for _, t := range things {
		switch {
		case t.strategy == drift.Never:
			revert = append(revert, t) // it is listed as impossible
		case slices.Contains(own, t.id) && t.resource().Text("state") == "absent": // repositories drop old kernels, and /boot may be full
			result.Impossible = append(result.Impossible, fmt.Sprintf("%s: an old kernel is not installed again", t))
		case slices.Contains(own, t.id) && canonical.Members(t.Observed).Get("version") == nil && pkgdb.OfKernel(t.Name, pkgdb.RunningKernel()):
			result.Impossible = append(result.Impossible, fmt.Sprintf("%s: it belongs to the running kernel; boot another one, then undo again", t))
		case slices.Contains(own, t.id):
			revert, packages = append(revert, t), append(packages, "package:"+t.Name)
			if version := t.resource().Text("version"); string(canonical.Members(t.Observed).Get("version")) == string(canonical.AppendString(nil, version)) {
				result.Impossible = append(result.Impossible,
					fmt.Sprintf("%s: an earlier, unfinished run installed version %s; find that run in %s and undo it", t, version, advice.Command("history")))
			}
		case t.Kind == drift.Unit && slices.ContainsFunc(t.Effects, starts):
			restart = append(restart, t)
		default:
			result.Impossible = append(result.Impossible, fmt.Sprintf("%s: the downgrade may affect it as the upgrade did; run %s afterwards", t, advice.Command("apply")))
		}
	}
	inputs, _ := json.Marshal(map[string][]string{"restart_on": packages}) // strings always encode
	for _, t := range restart {
		t.Declared, t.mustRun = inputs, true
	}
	return revert, restart
}
