package verdict

import (
	"context"
	"slices"
)

type successorsKey struct{}

// WithSuccessors returns a context in which the starts of some units are judged like restarts,
// because they take the place of running ones.
func WithSuccessors(ctx context.Context, units []string) context.Context {
	return context.WithValue(ctx, successorsKey{}, units)
}

// IsSuccessor reports whether WithSuccessors has named a unit.
func IsSuccessor(ctx context.Context, unit string) bool {
	units, _ := ctx.Value(successorsKey{}).([]string)
	return slices.Contains(units, unit)
}
