package readers

import (
	"context"
	"slices"
)

// IsTested reports whether a validator or the test of a service reads a file together with others, so that it may collide with them.
func (s *Survey) IsTested(ctx context.Context, file string) bool {
	readsOthers := func(t *Test) bool { return t.service.Inspection == "" }
	owner := s.host.Owner(file)
	if owner == nil {
		return false
	}
	return s.IsValidated(file) || slices.ContainsFunc(s.TestsOf(ctx, []Touched{{Path: file, Resource: owner.ID}}), readsOthers)
}
