package engine

import (
	"context"
	"slices"

	"gyrum.ai/engine/doctor"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// A port that is changed on the host first, and in the catalog afterwards, gets no apply that would
// record it. So a changed declaration that is already in sync outdates the recorded ports too.

func (e *Engine) recordsPorts() bool {
	return !e.config.Partial && !e.config.Image && e.config.Machine == nil
}

// redeclared returns the ids of those resources whose declaration the status has not seen in sync.
// It returns none if no ports are recorded.
func (e *Engine) redeclared(system fsys.ReadFS, resources []drift.Resource) []string {
	if !e.recordsPorts() || !state.Ports.Exists(files.Own(system), e.StateDir()) {
		return nil
	}
	return status.Redeclared(system, e.StateDir(), resources)
}

// isAnyInSync reports whether a report lacks an item for one of the checked resources
// with some ids.
func isAnyInSync(ids []string, report *drift.Report) bool {
	differs := map[string]bool{}
	for _, it := range report.Items {
		differs[it.Resource.ID] = true
	}
	return slices.ContainsFunc(ids, func(id string) bool { return !differs[id] })
}

// revisePorts precedes the record of a report in the status, which ends the chance to
// notice a change.
func (e *Engine) revisePorts(system fsys.FS, checked []drift.Resource, report *drift.Report) {
	if isAnyInSync(e.redeclared(system, checked), report) {
		ctx := context.Background()
		e.logError(doctor.RevisePorts(ctx, system, e.Judge().Examined(ctx)))
	}
}

// hasOutdatedPorts reports whether the next saved check or apply will revise the recorded ports.
func (e *Engine) hasOutdatedPorts(ctx context.Context) bool {
	checked, _ := e.checked(plan.Selection{})
	ids := e.redeclared(e.machine.Reading().FS, checked)
	if len(ids) == 0 {
		return false
	}

	report, err := e.Check(ctx, CheckOptions{Selection: plan.Selection{Only: ids}})
	return err == nil && isAnyInSync(ids, report)
}

// RememberPorts records what Examine compares the open ports of this machine with. Call it
// after an apply.
func (e *Engine) RememberPorts(ctx context.Context) error {
	if !e.recordsPorts() {
		return nil
	}
	return doctor.RememberPorts(ctx, e.machine.Writing().FS, e.Judge().Examined(ctx))
}

// Examine finds out whether what is deployed on this machine works. It returns nothing for a tape.
func (e *Engine) Examine(ctx context.Context) []doctor.Finding {
	if e.tape != nil {
		return nil
	}

	found := e.Judge().Examine(ctx)
	isOfPort := func(f doctor.Finding) bool { return f.Kind == verdict.Port }
	if slices.ContainsFunc(found, isOfPort) && e.hasOutdatedPorts(ctx) {
		found = slices.DeleteFunc(found, isOfPort)
	}
	return append(found, e.Judge().ProbeUnits(ctx, false)...)
}
