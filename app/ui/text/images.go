package text

import (
	"maps"
	"slices"

	"gyrum.ai/internal/drift"
)

// TroubledProjects returns the sorted ids of the projects that a patch of images holds back, or has
// found down. p may be nil.
func TroubledProjects(p *drift.Patch) []string {
	if p == nil || p.Images == nil {
		return nil
	}
	ids := slices.AppendSeq(slices.Collect(maps.Keys(p.Images.HeldBack)), maps.Keys(p.Images.Down))
	slices.Sort(ids)
	return slices.Compact(ids)
}

// ProjectTroubles returns the sentences about those projects.
func ProjectTroubles(p *drift.Patch) (lines []string) {
	for _, id := range TroubledProjects(p) {
		if why := p.Images.HeldBack[id]; why != "" {
			lines = append(lines, id+" is held back: "+why)
		}
		if why := p.Images.Down[id]; why != "" {
			lines = append(lines, id+" does not work: "+why)
		}
	}
	return lines
}
