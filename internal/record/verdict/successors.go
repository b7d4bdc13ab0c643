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

type prolongedKey struct{}

// WhenProlonged returns a context in which f is called once some started units have passed the
// watch of an ordinary start, and only successors are still watched. It may be called again.
func WhenProlonged(ctx context.Context, f func()) context.Context {
	return context.WithValue(ctx, prolongedKey{}, f)
}

// Prolonged calls the function that WhenProlonged has put into the context.
func Prolonged(ctx context.Context) {
	f, ok := ctx.Value(prolongedKey{}).(func())
	if ok {
		f()
	}
}
