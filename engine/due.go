package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
)

// rememberApply records an apply in the host's status. An apply of some resources can make a restart or a command due that it does not
// cover. These are recorded too, or the status would keep calling them in sync.
func (e *Engine) rememberApply(ctx context.Context, system fsys.FS, run status.Run, result *apply.Result, selection plan.Selection) error {
	if e.config.Partial || result.Interrupted || len(result.Executed.Items) == 0 {
		return e.remember(system, run, result.After, selection, true)
	}
	checked, whole := e.checked(selection)
	due, err := e.dueOutside(ctx, selection)
	for _, it := range due {
		if r, ok := e.Resource(it.Resource.ID); ok {
			checked = append(checked, r)
		}
	}
	report := *result.After
	report.Items = slices.Concat(report.Items, due)
	return errors.Join(err, status.Record(system, e.StateDir(), run, &report, checked, whole, true))
}

// dueOutside returns the drift of the resources that react to inputs and that a selection omits.
func (e *Engine) dueOutside(ctx context.Context, selection plan.Selection) ([]drift.Item, error) {
	omitted, keeps := plan.Selection{Ignore: selection.Ignore}, selection.Keeper()
	for _, r := range e.target.Resources {
		if keeps(r) {
			continue
		}
		if kind, _, _ := e.thingOf(&r); kind == drift.Unit || declaredFields(&r)["run_on"] != nil {
			omitted.Only = append(omitted.Only, r.ID)
		}
	}
	if len(omitted.Only) == 0 {
		return nil, nil
	}
	report, err := e.Check(ctx, CheckOptions{Selection: omitted})
	if err != nil {
		return nil, fmt.Errorf("check which skipped restarts and commands are due: %w", err)
	}
	// An error may only mean that this check lacks the resource which installs the unit.
	return slices.DeleteFunc(report.Items, func(it drift.Item) bool { return it.Severity != drift.SeverityDrift || it.Blocked != "" }), nil
}
