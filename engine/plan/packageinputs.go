package plan

import (
	"slices"

	"gyrum.ai/internal/drift"
)

// beforePackages moves the steps that prepare a package before the first step that installs one, and has every such step follow them.
// Any package may bring the prepared one as a dependency.
func beforePackages(steps []*Step) []*Step {
	installs := func(s *Step) bool { return s.footprint.kind == drift.Package && s.footprint.present && s.Acts() }
	prepares := func(s *Step) bool { return s.footprint.prepares != "" && (s.Acts() || s.fails()) }
	first := slices.IndexFunc(steps, installs)
	if first < 0 || !slices.ContainsFunc(steps, prepares) {
		return steps
	}
	inputs := slices.DeleteFunc(slices.Clone(steps), func(s *Step) bool { return !prepares(s) })
	late := slices.DeleteFunc(slices.Clone(steps[first:]), func(s *Step) bool { return !prepares(s) })
	others := slices.DeleteFunc(slices.Clone(steps[first:]), prepares)
	ordered := slices.Concat(steps[:first], late, others)
	for i, s := range ordered {
		s.position = i
		if installs(s) {
			s.preparedBy = inputs
		}
	}
	return ordered
}
