package readers

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/internal/state"
)

// readUnvalidated returns the paths whose validators are postponed. They are stored, so that a kill does not lose them.
func (a *Apply) readUnvalidated() (map[string]bool, error) {
	var list []string
	if _, err := state.DueValidation.Read(a.survey.host.Tree(), a.survey.stateDir, &list); err != nil {
		return nil, err
	}
	paths := map[string]bool{}
	for _, p := range list {
		paths[p] = true
	}
	return paths, nil
}

func (a *Apply) writeUnvalidated(paths map[string]bool) error {
	if len(paths) == 0 {
		return state.DueValidation.Remove(a.writer.StateFiles(), a.survey.stateDir)
	}
	return state.DueValidation.Write(a.writer.StateFiles(), a.survey.stateDir, slices.Sorted(maps.Keys(paths)))
}

// MarkUnvalidated adds paths to the list of those whose validators are postponed, or removes them.
func (a *Apply) MarkUnvalidated(targets []string, due bool) error {
	a.marking.Lock()
	defer a.marking.Unlock()

	paths, err := a.readUnvalidated()
	if err != nil || len(targets) == 0 {
		return err
	}
	for _, p := range targets {
		paths[path.Clean(p)] = due
	}
	maps.DeleteFunc(paths, func(_ string, due bool) bool { return !due })
	return a.writeUnvalidated(paths)
}

// ValidateInterrupted runs the validators that an interrupted apply had postponed. They stay due until they accept the files.
func (a *Apply) ValidateInterrupted(ctx context.Context) error {
	paths, err := a.readUnvalidated()
	if err != nil || len(paths) == 0 {
		return err
	}
	refusals, err := a.ValidateAgain(ctx, paths)
	if err != nil {
		return err
	}
	if len(refusals) > 0 {
		return fault.New(fault.Invalid, "%s refuses the files that an interrupted apply wrote; correct them in the catalog, or undo that run: %s",
			refusals[0].Resource, refusals[0].Text)
	}
	return a.writeUnvalidated(nil)
}

// ValidateAgain runs the validators that concern some cleaned paths, on the files as they are now.
func (a *Apply) ValidateAgain(ctx context.Context, paths map[string]bool) ([]Refusal, error) {
	validators := a.survey.validatorsOf(paths)
	failures, err := a.survey.runValidators(ctx, validators, nil, a.preview)
	if errors.Is(err, ErrNoPreview) {
		refusals, _, err := a.InPlace(paths).Validate(ctx)
		return refusals, err
	}

	var refusals []Refusal
	for _, f := range failures {
		refusals = append(refusals, f.refusal(f.Text))
	}
	if err == nil {
		a.noteValidators(validators, refusals, nil)
	}
	return refusals, err
}
