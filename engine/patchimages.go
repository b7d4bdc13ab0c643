package engine

import (
	"context"
	"errors"
	"slices"

	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
)

// planImages is PlanPatch for container images.
func (e *Engine) planImages(ctx context.Context, o PatchOptions) error {
	if e.tape != nil || e.config.Image {
		return errors.New("only this machine can be patched")
	}
	found, notes, err := e.searchImages(ctx, host.ImageSearch{Projects: o.Projects, Digests: o.Digests})
	if err != nil {
		return err
	}

	e.setImages(found.Updates, &drift.Patch{Versions: []string{}, Notes: notes, Images: found})
	e.patch.projects = o.Projects
	e.patch.images.AdviseRepair(found.Down)
	return nil
}

// searchImages looks at the projects that are declared up.
func (e *Engine) searchImages(ctx context.Context, search host.ImageSearch) (*drift.Images, []string, error) {
	var ids []string
	for _, p := range e.Judge().Containers().Projects {
		if p.IsUp && p.Resource != "" {
			ids = append(ids, p.Resource)
		}
	}

	defer e.reader.Forget()
	found, notes, err := host.NewWriter(e.reader, e.machine.Writing(), nil).FindImageUpdates(ctx, ids, search)
	if len(ids) == 0 {
		notes = append(notes, "the catalog declares no Compose project that is up on this host")
	}
	return found, notes, err
}

// noteProjectsDown gives the last report of a patch of images the projects that are down now. It
// follows the verdict, which has watched the new containers.
func (e *Engine) noteProjectsDown(ctx context.Context, after *drift.Report) error {
	if after.Patch == nil || after.Patch.Images == nil || len(after.Patch.Images.Updates) == 0 {
		return nil
	}

	now, _, err := e.searchImages(ctx, host.ImageSearch{Projects: e.patch.projects, Digests: map[string]string{}})
	if err != nil {
		return err
	}
	e.patch.images.AdviseRepair(now.Down)

	summary := *after.Patch // the plan keeps its own
	images := *summary.Images
	images.Down = now.Down
	summary.Images = &images
	after.Patch = &summary
	return nil
}

// ImageUpdatesIn returns the updates of container images that the items of a run may have begun. If
// down has the services of an outage, it returns only those that an automatic undo takes back.
func ImageUpdatesIn(items []drift.Item, down []string) []drift.ImageUpdate {
	return patch.UpdatesIn(items, down)
}

// PlanImageUndo is like PlanPatch for the undo of a run that has updated images, whose catalog the engine has. It does nothing for
// another run. If down has the services of an outage, only their projects are taken back, and kept has the ids of the others.
func (e *Engine) PlanImageUndo(items []drift.Item, down []string) (kept []string) {
	updates := patch.UpdatesIn(items, down)
	if len(updates) == 0 {
		return nil
	}
	for i, u := range updates {
		updates[i].From, updates[i].To = u.To, u.From
	}
	e.setImages(updates, nil)
	for _, u := range patch.UpdatesIn(items, nil) {
		if !slices.ContainsFunc(updates, func(undone drift.ImageUpdate) bool { return undone.Resource == u.Resource }) {
			kept = append(kept, u.Resource)
		}
	}
	return slices.Compact(kept)
}

// KeepImages follows PlanImageUndo. It leaves out the updates for which why returns a reason, and
// reports whether there are any.
func (e *Engine) KeepImages(why func(drift.ImageUpdate) string) (keepsSome bool) {
	for i, u := range e.patch.images.Updates {
		reason := why(u)
		e.patch.images.Updates[i].HeldBack = reason
		keepsSome = keepsSome || reason != ""
	}
	return keepsSome
}

func (e *Engine) setImages(updates []drift.ImageUpdate, summary *drift.Patch) {
	images := &patch.Images{Docker: e.Judge().Containers().Docker, Updates: updates, IsUndo: summary == nil}
	e.patch = &patching{images: images, target: images.Target(e.target), summary: summary}
}

// applyImages is applyPatch for container images.
func (e *Engine) applyImages(ctx context.Context, plain *apply.Options) (*apply.Result, error) {
	o := e.optionsOfPatch(ctx, plain)
	result, err := apply.Run(ctx, o)
	if err != nil {
		return nil, err
	}
	result.Plan.Patch = e.patch.summary
	if result.After == nil {
		return result, nil
	}
	result.Executed.Patch = e.patch.summary
	if e.config.Partial {
		run := status.Run{ID: result.Executed.RunID, At: result.After.FinishedAt, ExitCode: result.ExitCode(), Catalog: result.After.Catalog}
		result.Err = errors.Join(result.Err, e.rememberApply(ctx, o.StateFS, run, result, plan.Selection{}))
	} else if e.patch.check != nil {
		e.rememberPatch(o, result)
	}
	return result, nil
}
