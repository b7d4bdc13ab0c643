package pkgdb

import "context"

type keptKey struct{}

// Keeping returns a context in which a change must not replace these packages to satisfy a dependency.
func Keeping(ctx context.Context, names []string) context.Context {
	return context.WithValue(ctx, keptKey{}, names)
}

// Kept returns the names that Keeping has put into a context.
func Kept(ctx context.Context) []string {
	names, _ := ctx.Value(keptKey{}).([]string)
	return names
}
