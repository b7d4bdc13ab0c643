package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// rememberApply records an apply in the host's status. An apply of some resources can make a restart or a command due that it does not
// cover. These are recorded too, or the status would keep calling them in sync.
func (e *Engine) rememberApply(ctx context.Context, system fsys.FS, run status.Run, result *apply.Result, selection plan.Selection) error {
	isIdle := len(result.Executed.Items) == 0 && len(selection.Skip) == 0
	if e.config.Partial || result.Interrupted || isIdle {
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

	solved, unchecked := e.solvedOutside(ctx, system, selection)
	unrecorded := status.Record(system, e.StateDir(), run, &report, append(checked, solved...), whole, true)
	return errors.Join(err, unchecked, unrecorded, e.rememberAccess(system))
}

// solvedOutside returns the resources that a selection omits, and whose problem in the status has
// ended. For example, the restart of a unit ends the problem of a file that it had not loaded.
func (e *Engine) solvedOutside(
	ctx context.Context, system fsys.FS, selection plan.Selection,
) ([]drift.Resource, error) {
	recorded, _ := status.Read(system, e.StateDir()) // the next record replaces a damaged file
	omitted, keeps := plan.Selection{Ignore: selection.Ignore}, selection.Keeper()
	for _, p := range recorded.Problems(func(name string) string { return name }) {
		if r, ok := e.Resource(p.Resource); ok && !keeps(r) {
			omitted.Only = append(omitted.Only, r.ID)
		}
	}
	if len(omitted.Only) == 0 {
		return nil, nil
	}

	report, err := e.Check(ctx, CheckOptions{Selection: omitted})
	if err != nil {
		return nil, fmt.Errorf("check which problems of the skipped resources remain: %w", err)
	}

	differs := map[string]bool{}
	for _, it := range report.Items {
		differs[it.Resource.ID] = true
	}
	checked, _ := e.checked(omitted)
	return slices.DeleteFunc(checked, func(r drift.Resource) bool { return differs[r.ID] }), nil
}

// dueOutside returns the drift of the resources that a selection omits, as far as they react to
// inputs or are skipped by their ids, as kept edits are.
func (e *Engine) dueOutside(ctx context.Context, selection plan.Selection) ([]drift.Item, error) {
	omitted, keeps := plan.Selection{Ignore: selection.Ignore}, selection.Keeper()
	for _, r := range e.target.Resources {
		if keeps(r) {
			continue
		}
		if r.Traits().OwnsA(drift.Unit) || r.Field("run_on") != nil || slices.Contains(selection.Skip, r.ID) {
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

// SaveCheck stores the report of a check with this selection in the journal, and in what status.Read returns. It also records the
// manual edits that the check is the first to see.
func (e *Engine) SaveCheck(system fsys.FS, report *drift.Report, selection plan.Selection) error {
	if err := journal.SaveCheck(system, e.StateDir(), report); err != nil {
		return err
	}
	unrecorded := e.recordEdits(system, report.RunID, e.newEdits(system, report))
	return errors.Join(unrecorded, e.remember(system, runOf(report), report, selection, false))
}

// UpdateCheck does what SaveCheck does if the check found something else than the status of the host says. Otherwise, the journal gets no
// further report, and only the time of the last check of all resources is recorded. It returns the resources that have changed since
// the caller knew what differed.
func (e *Engine) UpdateCheck(system fsys.FS, report *drift.Report, selection plan.Selection, known []status.Difference) ([]status.Change, error) {
	checked, whole := e.checked(selection)
	changes := status.Changes(known, report, checked)
	recorded, err := status.Read(system, e.StateDir())
	if err != nil || recorded == nil || recorded.Check.ID == "" || len(status.Changes(recorded.Differences, report, checked)) > 0 { // this check also replaces a damaged file
		return changes, e.SaveCheck(system, report, selection)
	}
	if len(e.newEdits(system, report)) > 0 { // a further edit of a file leaves its difference the same
		return changes, e.SaveCheck(system, report, selection)
	}
	if !whole {
		return changes, nil
	}
	run := runOf(report)
	run.ID = recorded.Check.ID
	return changes, e.remember(system, run, report, selection, false)
}

func runOf(report *drift.Report) status.Run {
	return status.Run{ID: report.RunID, At: report.FinishedAt, ExitCode: report.ExitCode(), Catalog: report.Catalog}
}

func (e *Engine) remember(system fsys.FS, run status.Run, report *drift.Report, selection plan.Selection, apply bool) error {
	if e.config.Partial {
		return status.RecordApply(system, e.StateDir(), run)
	}
	checked, whole := e.checked(selection)
	e.revisePorts(system, checked, report)
	if err := status.Record(system, e.StateDir(), run, report, checked, whole, apply); err != nil {
		return err
	}

	differs := func(it drift.Item) bool { return it.Severity != drift.SeverityWarn }
	if !apply && whole && !slices.ContainsFunc(report.Items, differs) {
		e.logError(e.Pruner().RecordMatchedAccess(system))
	}
	return e.rememberAccess(system)
}

// rememberAccess adds the dropped access that still works to the status, where it is seen after a check that nobody has watched.
func (e *Engine) rememberAccess(system fsys.FS) error {
	access, err := e.Pruner().WorkingAccess(context.Background())
	if err != nil {
		e.logError(err) // the status keeps what it knew
		return nil
	}
	return status.RecordDroppedAccess(system, e.StateDir(), access)
}

// checked returns the resources that a check with this selection looks at. whole reports whether these are all resources, apart from
// those that the catalog tells gyrum to leave alone.
func (e *Engine) checked(selection plan.Selection) (checked []drift.Resource, whole bool) {
	whole = true
	looks, keeps := e.withIgnored(selection).Keeper(), selection.Keeper()
	for _, r := range e.target.Resources {
		if looks(r) {
			checked = append(checked, r)
		}
		whole = whole && keeps(r)
	}
	return checked, whole
}

// NeedsRecord reports whether an apply is due even without changes, because later plans would
// otherwise prune by an outdated record, miss access that the catalog drops, or repeat the note
// about a rotated answer, or because doctor would compare with outdated ports.
func (e *Engine) NeedsRecord() bool {
	system := e.machine.Reading().FS
	seen, err := baseline.ReadDeclared(system, e.StateDir(), e.target.Host)
	if err != nil {
		return false
	}

	ctx := context.Background()
	isRotated := func(r drift.Resource) bool { return e.hasRotatedAnswer(ctx, &r) }
	if e.Pruner().IsCurrent(seen) && !slices.ContainsFunc(e.target.Resources, isRotated) && !e.hasOutdatedPorts(ctx) {
		return false
	}

	last, err := journal.LastApply(system, e.StateDir())
	hasRun := err == nil && last != "" // without a run, gyrum has created nothing
	return hasRun || len(e.Pruner().UnrecordedAccess(seen)) > 0
}
