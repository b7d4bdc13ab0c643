package change

import (
	"context"
	"fmt"
	"strings"

	"gyrum.ai/cmd/gyrum/internal/ui/exit"
	"gyrum.ai/engine"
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
func (r *run) planImagesOfUndo(e *engine.Engine) error {
	if r.Origin.Undoes == "" { // also when the undo of a lock-out runs a command again
		return nil
	}
	undone, err := r.state.Run(r.Origin.Undoes)
	if err != nil {
		return err
	}
	if kept := e.PlanImageUndo(undone.Log.Items, r.Down); len(kept) > 0 {
		r.Observer.Note("these projects work, and keep their new images: %s", strings.Join(kept, ", "))
	}
	return nil
}
