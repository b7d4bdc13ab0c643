package readers

import (
	"context"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
)

// InPlace runs the declared validators of some paths on the host itself, which allows no copy.
type InPlace struct {
	apply      *Apply
	changed    map[string]bool
	validators []*drift.Resource
	// before has the failures with the old files, by resource.
	before map[string]Outcome
}

// InPlace returns the validation of some cleaned paths. It leaves out the built-in validation of a
// Compose project.
func (a *Apply) InPlace(changed map[string]bool) *InPlace {
	validators := slices.DeleteFunc(a.survey.validatorsOf(changed), livestate.IsProject)
	return &InPlace{apply: a, changed: changed, validators: validators, before: map[string]Outcome{}}
}

// Checks reports whether one of the validators checks a path.
func (v *InPlace) Checks(p string) bool {
	for _, res := range v.validators {
		if v.apply.survey.Concerns(Refusal{Resource: res.ID}, p) {
			return true
		}
	}
	return false
}

// NoteOldErrors runs the validators that an old error in another file can excuse. Call it before
// the files change.
func (v *InPlace) NoteOldErrors(ctx context.Context) error {
	s := v.apply.survey
	excusable := slices.DeleteFunc(slices.Clone(v.validators), s.guardsAUnit)
	failures, err := s.runValidators(ctx, excusable, nil, v.apply.OnHost)
	for _, f := range failures {
		v.before[f.resource] = f.Outcome
	}
	return err
}

// Validate runs the validators on the files as they are now.
func (v *InPlace) Validate(ctx context.Context) (refusals []Refusal, notes []Note, err error) {
	s := v.apply.survey
	var outcomes []Outcome
	onHost := func(ctx context.Context, changes []PathChange, commands []Command) (_ []Outcome, err error) {
		outcomes, err = v.apply.OnHost(ctx, changes, commands)
		return outcomes, err
	}
	failures, err := s.runValidators(ctx, v.validators, nil, onHost)
	if err != nil {
		return nil, nil, err
	}

	for _, f := range failures {
		isOldError := s.mayBeOldError(f, v.changed) && f.against(v.before[f.resource]) == ""
		if isOldError {
			notes = append(notes, f.notTested(failedBefore))
		} else {
			refusals = append(refusals, f.refusal(f.Text))
		}
	}
	v.apply.noteValidators(v.validators, refusals, notes)

	for i, o := range outcomes {
		if o.Warning != "" {
			notes = append(notes, Note{Resource: v.validators[i].ID, Text: o.Warning})
		}
	}
	return refusals, notes, nil
}
