package verdict

import "context"

type successorKey struct{}

// BesideSuccessor returns a context in which a started unit is watched as long as AfterRestart. A
// program can take some seconds to find that its successor has its port.
func BesideSuccessor(ctx context.Context) context.Context {
	return context.WithValue(ctx, successorKey{}, true)
}

// IsBesideSuccessor reports whether a context is from BesideSuccessor.
func IsBesideSuccessor(ctx context.Context) bool { return ctx.Value(successorKey{}) != nil }
