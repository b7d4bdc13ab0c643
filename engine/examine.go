package engine

import (
	"context"
	"gyrum.ai/engine/doctor"
	"gyrum.ai/internal/record/verdict"
	"slices"
)

// Examine finds out whether what is deployed on this machine works. It returns nothing for a tape.
func (e *Engine) Examine(ctx context.Context) []doctor.Finding {
	if e.tape != nil {
		return nil
	}

	found := e.Judge().Examine(ctx)
	isOfPort := func(f doctor.Finding) bool { return f.Kind == verdict.Port }
	if slices.ContainsFunc(found, isOfPort) && e.hasOutdatedPorts(ctx) {
		found = slices.DeleteFunc(found, isOfPort)
	}
	return append(found, e.Judge().ProbeUnits(ctx, false)...)
}
