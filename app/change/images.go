package change

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/rollout/updated"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// patchesImages reports whether the request updates container images. Unlike packages, the old ones are still there for an undo.
func (q Request) patchesImages() bool { return q.Kind == Patch && q.Patch.Images }

// planImages switches the engine to the plan of a patch of images.
func (r *run) planImages(ctx context.Context, e *engine.Engine) error {
	r.Observer.Working("pulling the images")
	if err := e.PlanPatch(ctx, r.Patch); err != nil {
		return fmt.Errorf("nothing was changed, and it is unknown which updates are waiting: %w", err)
	}
	unknown := e.PlannedPatch().Images.Unknown
	if len(unknown) > 0 && r.Confirmer.Via != ViaSSH { // a controller looks at all its hosts
		return UnknownProjects(unknown)
	}
	return nil
}

// UnknownProjects returns the error for values of --project that select nothing.
func UnknownProjects(names []string) error {
	return exit.Usage("--project %s: no such Compose project is declared as up; give its name or its directory", strings.Join(names, ", "))
}

// planImagesOfUndo switches the engine to the old images if the request undoes a run that has updated some.
func (r *run) planImagesOfUndo(ctx context.Context, e *engine.Engine) error {
	if r.Origin.Undoes == "" { // also when the undo of a lock-out runs a command again
		return nil
	}
	undone, err := r.state.Run(r.Origin.Undoes)
	if err != nil {
		return err
	}

	items := undone.Log.Items
	if len(r.Projects) > 0 {
		items, _ = updated.Select(items, r.Projects)
	}
	planned, kept := e.PlanImageUndo(items, r.Down)
	if len(kept) > 0 {
		r.Observer.Note("these projects work, and keep their new images: %s", strings.Join(kept, ", "))
	}

	keepsService := false
	if len(r.Down) == 0 && len(updated.Projects(items, nil)) > 0 { // the undo of an outage is harmless to data
		now, err := e.Judge().Containers().Docker.Survey(ctx)
		if err != nil {
			return err
		}
		keepsService = planned.KeepImages(updated.Keeper(items, undone.Log.After, now))
	}

	reverted := updated.Projects(items, r.Down)
	if keepsService || len(reverted) < len(updated.Projects(undone.Log.Items, nil)) {
		r.Origin.Projects = reverted
		r.outcome.Projects = reverted
		r.Observer.Note("the undo takes back only %s", strings.Join(reverted, ", "))
	}
	return nil
}

// patchToUndo is runToUndo with Request.Projects. Its last is the last patch that has updated one
// of them.
func (r *run) patchToUndo() (*local.Run, error) {
	if r.Run == "last" {
		err := journal.Backward(local.FS(), r.Config.StateDir, "", func(s journal.Summary, log *journal.Log) bool {
			if log == nil || undo.IsUndo(log) {
				return true
			}
			if _, known := updated.Select(log.Items, r.Projects); len(known) > 0 {
				r.Run = s.RunID
			}
			return r.Run == "last"
		})
		if err != nil {
			return nil, local.Hint(err)
		}
	}
	if r.Run == "last" {
		return nil, RefuseOtherProjects(r.Projects, nil)
	}

	run, err := r.state.Run(r.Run)
	if err != nil || run.Log == nil {
		return run, err
	}
	_, known := updated.Select(run.Log.Items, r.Projects)
	return run, RefuseOtherProjects(r.Projects, known)
}

// RefuseOtherProjects returns an error if a value of an undo's --project is not among the known
// ones.
func RefuseOtherProjects(requested, known []string) error {
	for _, name := range requested {
		if !slices.Contains(known, name) {
			return exit.Usage("--project %s: there is no update of such a project to undo; give the name or the directory of "+
				"one that this patch --images has updated, or leave out --project to undo a whole run", name)
		}
	}
	return nil
}

// failedProjects returns the names of the projects that the request's patch of images has broken.
func (r *run) failedProjects() []string {
	result := r.outcome.Result
	if result == nil || !r.patchesImages() {
		return nil
	}

	var findings []verdict.Finding
	if result.After != nil {
		for _, f := range result.After.Broken() {
			findings = append(findings, *f)
		}
	}
	return updated.Failed(result.Executed.Items, findings)
}

// endImages completes the error of a local patch of images, which may be nil. A controller does
// this for all its hosts together, so that one project's trouble does not stop the waves.
func (r *run) endImages(failure error) error {
	report := r.outcome.Plan
	if r.outcome.Result != nil {
		report = r.outcome.Result.After
	}
	if report == nil || !r.patchesImages() || r.Confirmer.Via == ViaSSH {
		return failure
	}

	failed := r.failedProjects()
	hasAdvice := r.outcome.Outage != nil || r.UndoOnFailure
	if len(failed) > 0 && r.outcome.Changed && !hasAdvice {
		message := fmt.Errorf("the update of %s has failed", strings.Join(failed, " and "))
		_, cause := exit.Split(failure)
		return errors.Join(cause, r.withUndoAdvice(message, "to undo it, run", r.outcome.Result.Executed.RunID))
	}
	return WithTroubledProjects(failure, text.TroubledProjects(report.Patch))
}

// WithTroubledProjects returns the error of a patch of images, with exit code 1 if it has held back
// some projects or found them down. Their reasons have been printed.
func WithTroubledProjects(failure error, projects []string) error {
	code, message := exit.Split(failure)
	if len(projects) == 0 || code != drift.ExitOK && code != drift.ExitDrift {
		return failure
	}
	trouble := fmt.Errorf("these projects are held back or do not work: %s", strings.Join(projects, ", "))
	return errors.Join(trouble, message)
}
