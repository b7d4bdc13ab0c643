package readers

import (
	"context"
	"slices"
)

// ServiceReads reports whether the service of a unit is known or guessed to read a path.
func (s *Survey) ServiceReads(ctx context.Context, unit, p string) bool {
	isKnown := slices.ContainsFunc(s.installedServices(ctx), func(one installedService) bool { return one.RunsIn(unit) && one.reads(p, false) })
	return isKnown || slices.Contains(s.guessReaders(p), unit)
}
