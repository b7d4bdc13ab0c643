package host

import (
	"context"
	"path"

	"gyrum.ai/internal/effect/readers"
)

// PartlyUndoing returns the context for an undo that may lead to a mixture of files which the host
// has never had. Services test its changes as those of an apply.
func PartlyUndoing(ctx context.Context) context.Context { return readers.PartlyUndoing(ctx) }

// IsTested reports whether a validator or the test of a service reads a declared file together with others.
func IsTested(ctx context.Context, r *Reader, file string) bool {
	return r.readers.IsTested(ctx, path.Clean(file))
}

// AreTestedTogether reports whether the test of one service reads two declared files.
func AreTestedTogether(ctx context.Context, r *Reader, file, other string) bool {
	return r.readers.IsTested(ctx, path.Clean(file), path.Clean(other))
}
