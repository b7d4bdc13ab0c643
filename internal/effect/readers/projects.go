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

// isValidated reports whether a resource declares a validator, or is a Compose project, whose files Compose validates.
func isValidated(res *drift.Resource) bool { return HasValidator(res) || livestate.IsProject(res) }

// projectReads reports whether Compose validates one of the paths for a project. The project's item reports an error.
func (s *Survey) projectReads(project *drift.Resource, paths map[string]bool) bool {
	v, err := s.host.ProjectValidator(project)
	return err == nil && v.Argv != nil && slices.ContainsFunc(v.Sources, func(p string) bool { return paths[p] })
}

// projectValidator returns the validator of a project, and adds the declared state of its other files to some changes. They belong together,
// although a plan may write some of them later.
func (s *Survey) projectValidator(ctx context.Context, project *drift.Resource, changes []PathChange) (compose.Validator, []PathChange, error) {
	v, err := s.host.ProjectValidator(project)
	if err != nil {
		return v, nil, err
	}
	for _, p := range v.Sources {
		owner := s.host.Owner(p)
		isChanging := slices.ContainsFunc(changes, func(c PathChange) bool { return path.Clean(c.Path) == p })
		if isChanging || owner == nil || declares.FilePath(owner) == "" || s.host.KeepsContent(owner) {
			continue
		}
		planned, err := s.host.Planned(ctx, owner, nil)
		if err == nil { // otherwise the file stays as it is, and its own item reports why
			changes = append(slices.Clip(changes), planned)
		}
	}
	return v, changes, nil
}

// PrepareProjects calls prepare for each project whose files some changes replace, with all its files as they will be. An error of
// prepare refuses the changes. Nothing holds back the files that an undo restores.
func (s *Survey) PrepareProjects(ctx context.Context, changes []PathChange, prepare func(*drift.Resource, []PathChange) error) (refusals []Refusal) {
	for _, res := range s.validatorsOf(pathsOf(changes)) {
		if !livestate.IsProject(res) || s.undoing {
			continue
		}
		_, planned, err := s.projectValidator(ctx, res, changes)
		if err == nil {
			err = prepare(res, planned)
		}
		if err != nil {
			refusals = append(refusals, Refusal{Resource: res.ID, Text: err.Error()})
		}
	}
	return refusals
}
