package readers

import (
	"context"
	"slices"
)

// IsTested reports whether the test of a service reads some files together with others, so that
// they may collide with them. For a single file, a validator counts too.
func (s *Survey) IsTested(ctx context.Context, files ...string) bool {
	var touched []Touched
	for _, file := range files {
		owner := s.host.Owner(file)
		if owner == nil {
			return false
		}
		touched = append(touched, Touched{Path: file, Resource: owner.ID})
	}

	readsAll := func(t *Test) bool {
		lacksFile := slices.ContainsFunc(files, func(file string) bool { return !t.Reads(file) })
		return t.service.Inspection == "" && !lacksFile
	}
	return len(files) == 1 && s.IsValidated(files[0]) || slices.ContainsFunc(s.TestsOf(ctx, touched), readsAll)
}
