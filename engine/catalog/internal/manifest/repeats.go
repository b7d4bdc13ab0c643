package manifest

import (
	"slices"
	"strings"

	"gyrum.ai/engine/internal/manifest/document"
	"gyrum.ai/engine/internal/manifest/schema"
)

// repeats finds the declarations that one loop makes more than once.
type repeats struct {
	// loops numbers the outermost loop of each item, from 1. It has 0 for an item outside of loops.
	loops []int
	// first has the index of the first item with each declaration.
	first map[loopDeclaration]int
	// repeated has the indexes of those first items whose declaration came again.
	repeated map[int]bool
}

type loopDeclaration struct {
	loop   int
	fields string
}

// drop returns the declarations of an item without those that its loop has made before.
func (r *repeats) drop(index int, declarations []*document.Node) []*document.Node {
	if r.loops == nil || r.loops[index] == 0 {
		return declarations
	}

	var kept []*document.Node
	for _, n := range declarations {
		sorted := &document.Node{Kind: schema.Map, Fields: slices.Clone(n.Fields)}
		slices.SortFunc(sorted.Fields, func(a, b document.Field) int { return strings.Compare(a.Name, b.Name) })
		key := loopDeclaration{r.loops[index], string(sorted.JSON())}

		if first, isKnown := r.first[key]; isKnown {
			r.repeated[first] = true
			continue
		}
		r.first[key] = index
		kept = append(kept, n)
	}
	return kept
}
