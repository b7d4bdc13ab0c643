package adopt

import (
	"context"
	"slices"
	"strings"

	"gyrum.ai/engine"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// acceptInputs records that some commands and units have taken effect with their present inputs.
func acceptInputs(ctx context.Context, e *engine.Engine, result *Result, ids []string) {
	if len(ids) == 0 {
		return
	}
	if err := e.AcceptInputs(ctx, ids); err != nil {
		result.Notes = append(result.Notes, "checks may warn, and the first apply may repeat some steps, because their state could not be recorded: "+err.Error())
	}
}

// acceptUnits records the present files of the running units for which a check has found no restart due, and names those for which it
// could not tell. Without a record, later checks would have only timestamps, which each daemon-reload makes ambiguous.
func acceptUnits(ctx context.Context, e *engine.Engine, result *Result, report *drift.Report, selection plan.Selection) {
	isChecked := selection.Keeper()
	var ids, undecided []string
	for _, res := range e.Target().Resources {
		kind, name := res.Owned()
		hasInputs := res.Field("restart_on") != nil || res.Field("reload_on") != nil
		mayRestart := kind == drift.Unit && (res.Text("state") == "started" || hasInputs)
		at := slices.IndexFunc(report.Items, func(it drift.Item) bool { return it.Resource.ID == res.ID })
		if !mayRestart || !isChecked(res) || at >= 0 && report.Items[at].Severity != drift.SeverityWarn {
			continue
		}
		ids = append(ids, res.ID)
		if at >= 0 && report.Items[at].Reason.Code == "freshness-unknown" {
			undecided = append(undecided, name)
		}
	}
	if len(undecided) > 0 {
		result.Notes = append(result.Notes, strings.Join(undecided, ", ")+
			": gyrum cannot tell whether it runs with the current files; checks assume that it does, so restart a unit if you doubt that")
	}
	acceptInputs(ctx, e, result, ids)
}
