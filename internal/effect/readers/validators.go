package readers

import (
	"context"
	"path"
	"slices"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
)

// HasValidator reports whether a resource declares a command that checks its new files.
func HasValidator(res *drift.Resource) bool { return res.Field("validate") != nil }

// Validator returns the command of a resource that has a validator.
func (s *Survey) Validator(res *drift.Resource) (Command, error) {
	argv, err := validatorLine(res)
	if err != nil {
		return Command{}, err
	}
	return Command{Argv: argv, Unit: s.unitOfValidator(res)}, nil
}

func validatorLine(res *drift.Resource) ([]string, error) {
	argv, err := declares.CommandLine(res.Field("validate"))
	if err != nil {
		return nil, livestate.Misusef("%s: validate: %w", res.ID, err)
	}
	return argv, nil
}

// Validate runs the validators that concern some changes, on a copy of the host with the changes in place. The error wraps ErrNoPreview
// if no copy can be made.
func (a *Apply) Validate(ctx context.Context, changes []PathChange) ([]Refusal, []Note, error) {
	refusals, notes, err := a.survey.validate(ctx, changes, a.preview)
	if err == nil {
		a.noteValidators(a.survey.validatorsOf(pathsOf(changes)), refusals, notes)
	}
	return refusals, notes, err
}

func pathsOf(changes []PathChange) map[string]bool {
	paths := map[string]bool{}
	for _, c := range changes {
		paths[path.Clean(c.Path)] = true
	}
	return paths
}

// validate excuses fewer failures than the test of a service does, because a validator may state a condition that the old files did not
// meet either, and because it keeps its unit from loading what it rejects.
func (s *Survey) validate(ctx context.Context, changes []PathChange, preview Preview) (refusals []Refusal, notes []Note, err error) {
	changed := pathsOf(changes)
	failures, err := s.runValidators(ctx, s.validatorsOf(changed), changes, preview)
	if err != nil {
		return nil, nil, err
	}
	var doubtful []rejection
	var commands []Command
	for _, f := range failures {
		switch {
		case f.Unable:
			notes = append(notes, f.notTested(couldNotRun))
		case s.mayBeOldError(f, changed):
			doubtful = append(doubtful, f)
			commands = append(commands, f.command)
		default:
			refusals = append(refusals, f.refusal(f.Text))
		}
	}
	if len(doubtful) == 0 {
		return refusals, notes, nil
	}
	before, err := preview(ctx, withoutChanges(changes), commands)
	if err != nil {
		return nil, nil, err
	}
	for i, f := range doubtful {
		switch objection := f.against(before[i]); {
		case objection != "":
			refusals = append(refusals, f.refusal(objection))
		case s.guardsAUnit(s.host.ByID(f.resource)):
			refusals = append(refusals, f.refusal("it rejects the old files too; correct that before the service loads them: "+f.Text))
		default:
			notes = append(notes, f.notTested(failedBefore))
		}
	}
	return refusals, notes, nil
}

// mayBeOldError reports whether a declared validator has objected only to files that do not change.
func (s *Survey) mayBeOldError(f rejection, changed map[string]bool) bool {
	isDeclared := !livestate.IsProject(s.host.ByID(f.resource))
	return isDeclared && !f.Missing && blamesOtherFiles(f.Output, f.command.Argv, changed)
}

// rejection is a validator that has failed.
type rejection struct {
	resource string
	command  Command
	Outcome
}

func (r rejection) refusal(text string) Refusal {
	return Refusal{Resource: r.resource, Text: text, Missing: r.Missing}
}

func (r rejection) notTested(reason string) Note {
	return Note{Resource: r.resource, Text: "not tested with the validator of " + r.resource + ": " + reason + r.Text}
}

// validatorsOf returns the resources whose validators check some changed paths.
func (s *Survey) validatorsOf(changed map[string]bool) []*drift.Resource {
	return slices.DeleteFunc(slices.Clone(s.validated()), func(res *drift.Resource) bool {
		return !s.dependsOn(res, changed) || s.onlyRetires(res, changed)
	})
}

// runValidators returns the validators that fail. changes are those that have not happened yet.
func (s *Survey) runValidators(ctx context.Context, validators []*drift.Resource, changes []PathChange,
	preview Preview) ([]rejection, error) {
	var resources []string
	var commands []Command
	var hiders []func(string) string
	for _, res := range validators {
		var v compose.Validator
		var err error
		if livestate.IsProject(res) {
			v, changes, err = s.projectValidator(ctx, res, changes)
		} else {
			v.Argv, err = validatorLine(res)
		}
		if err != nil {
			return nil, err
		}
		resources = append(resources, res.ID)
		commands = append(commands, Command{Argv: v.Argv, Unit: s.unitOfValidator(res)})
		hiders = append(hiders, v.Hide)
	}
	if len(commands) == 0 {
		return nil, nil
	}
	outcomes, err := preview(ctx, changes, commands)
	if err != nil {
		return nil, err
	}
	var failures []rejection
	for i, o := range outcomes {
		if hide := hiders[i]; hide != nil {
			o.Output = hide(o.Output)
			o.Text = hide(o.Text)
		}
		if o.Failed {
			failures = append(failures, rejection{resources[i], commands[i], o})
		}
	}
	return failures, nil
}

// guardsAUnit reports whether a resource is a unit, or a file whose change makes one load its configuration.
func (s *Survey) guardsAUnit(res *drift.Resource) bool {
	paths := map[string]bool{declares.Path(res): true}
	return slices.ContainsFunc(s.units(), func(unit *drift.Resource) bool { return unit.ID == res.ID || s.dependsOn(unit, paths) })
}

// IsValidated reports whether a validator checks a path.
func (s *Survey) IsValidated(p string) bool {
	paths := map[string]bool{path.Clean(p): true}
	return slices.ContainsFunc(s.validated(), func(res *drift.Resource) bool { return s.dependsOn(res, paths) })
}

// HasDeclaredValidator is IsValidated without the built-in validation of Compose projects.
func (s *Survey) HasDeclaredValidator(p string) bool {
	paths := map[string]bool{path.Clean(p): true}
	for _, res := range s.validated() {
		if !livestate.IsProject(res) && s.dependsOn(res, paths) {
			return true
		}
	}
	return false
}

// unitOfValidator returns the unit that a resource's validator is for: the resource itself, or the only unit that has it as an input.
func (s *Survey) unitOfValidator(res *drift.Resource) (unit string) {
	if kind, name := res.Owned(); kind == drift.Unit {
		return name
	}
	paths := map[string]bool{declares.Path(res): true}
	for _, other := range s.units() {
		if !s.dependsOn(other, paths) {
			continue
		}
		if unit != "" {
			return ""
		}
		unit = s.unitOfValidator(other)
	}
	return unit
}

// dependsOn reports whether a resource is at one of the paths, or is a unit or a project that has one of them as input.
func (s *Survey) dependsOn(res *drift.Resource, paths map[string]bool) bool {
	if p := declares.Path(res); p != "" {
		return paths[p]
	}
	if livestate.IsProject(res) {
		return s.projectReads(res, paths)
	}
	if !res.Traits().OwnsA(drift.Unit) {
		return false
	}
	return s.lists(res, paths) || s.impliesAny(context.Background(), res, paths)
}

// lists reports whether a unit names one of the paths as its file or as an input.
func (s *Survey) lists(res *drift.Resource, paths map[string]bool) bool {
	listed, isKnown := s.listed.Load(res.ID)
	if !isKnown {
		unit, err := s.host.UnitInputs(res)
		if err != nil {
			return false // the unit's item reports it, and no apply begins without the inputs of all units
		}
		named := map[string]bool{unit.File: true}
		for _, in := range unit.Inputs {
			named[in.Path] = true
		}
		s.listed.Store(res.ID, named)
		listed = named
	}

	for p := range paths {
		if listed.(map[string]bool)[p] {
			return true
		}
	}
	return false
}
