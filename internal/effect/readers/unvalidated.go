package readers

import (
	"context"
	"errors"
	"maps"
	"path"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
)

// readUnvalidated returns the paths whose validators are postponed. They are stored, so that a kill does not lose them.
func (s *Survey) readUnvalidated() (map[string]bool, error) {
	var list []string
	if _, err := state.DueValidation.Read(s.host.Tree(), s.stateDir, &list); err != nil {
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

	paths, err := a.survey.readUnvalidated()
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
	paths, err := a.survey.readUnvalidated()
	if err != nil || len(paths) == 0 {
		return err
	}
	refusals, err := a.ValidateAgain(ctx, paths)
	if err != nil {
		return err
	}
	if len(refusals) > 0 {
		return refusalOfOldFiles(refusals[0])
	}
	if a.survey.undoing { // it declares no validators
		return nil
	}
	return a.writeUnvalidated(nil)
}

func refusalOfOldFiles(r Refusal) error {
	const text = "%s refuses the files that an interrupted apply wrote; " +
		"correct them in the catalog, or undo that run: %s"
	return fault.New(fault.Invalid, text, r.Resource, r.Text)
}

// ValidateInputs runs the validators that are still due for the inputs of a unit, before it loads them.
func (a *Apply) ValidateInputs(ctx context.Context, unit *drift.Resource) error {
	paths, err := a.survey.readUnvalidated()
	if err != nil || a.survey.undoing {
		return err
	}
	maps.DeleteFunc(paths, func(p string, _ bool) bool { return !a.survey.dependsOn(unit, map[string]bool{p: true}) })
	if len(paths) == 0 {
		return nil
	}

	refusals, err := a.ValidateAgain(ctx, paths)
	for _, r := range refusals {
		if !r.Missing { // this apply may still install it
			return refusalOfOldFiles(r)
		}
	}
	return err
}

// warnOfUnvalidated adds a warning for each file whose validator is due. The caller holds complaining.
func (s *Survey) warnOfUnvalidated() {
	const text = "an earlier apply has written this file, and its validator has not accepted it; apply again"
	paths, _ := s.readUnvalidated() // an apply reports the error
	if len(paths) == 0 {
		return
	}

	for _, res := range s.host.Resources() {
		p := declares.Path(res)
		if paths[p] && s.HasDeclaredValidator(p) {
			s.complaints[res.ID] = append(s.complaints[res.ID], drift.Reason{Code: reasonComplaint, Text: text})
		}
	}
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
