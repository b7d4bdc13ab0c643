package engine

import (
	"context"
	"slices"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/drift"
)

// StandingRemovals returns the ids of the removals of a failed apply, if they stand. Otherwise they
// are to be put back: nobody knows who connects to a unit, so any service that still has its old
// configuration may need them.
func (e *Engine) StandingRemovals(_ context.Context, result *apply.Result) (ids []string) {
	if result.After == nil || hasServiceDown(result.After) {
		return nil
	}
	if slices.ContainsFunc(unfinishedItems(result), e.mayConfigureService) {
		return nil
	}

	for _, it := range executedOf(result.Executed.Items) {
		if it.Pruned != "" {
			ids = append(ids, it.Resource.ID)
		}
	}
	return ids
}

// unfinishedItems returns the resources that an apply has not brought in sync. A removal counts
// only if its own action has failed.
func unfinishedItems(result *apply.Result) (items []drift.Item) {
	for _, it := range result.Executed.Items {
		hasFailed := it.Result != nil && it.Result.Status == drift.Failed
		isHeldBack := it.HeldBack != "" && it.Pruned == ""
		if hasFailed || isHeldBack {
			items = append(items, it)
		}
	}

	for _, it := range result.After.Items {
		if it.Severity != drift.SeverityWarn && it.Pruned == "" {
			items = append(items, it)
		}
	}
	return items
}

// hasServiceDown reports whether a service has gone down during an apply.
func hasServiceDown(after *drift.Report) bool {
	if after.Verdict == nil {
		return false
	}

	for _, finding := range after.Verdict.Findings {
		if finding.ServiceDown() != "" {
			return true
		}
	}
	return len(after.Verdict.Outages) > 0
}

// mayConfigureService reports whether an item is about anything but a package, an account, or a
// command that reacts to no change.
func (e *Engine) mayConfigureService(it drift.Item) bool {
	r := e.resourceOfItem(it)
	if r.Traits().Reads("run_on") {
		return len(inputsOf(&r, "run_on")) > 0
	}

	kind, _ := r.Owned()
	return !slices.Contains([]drift.ThingKind{drift.Package, drift.User, drift.AccountGroup}, kind)
}
