package host

import (
	"context"
	"path"
)

// IsTested reports whether a validator or the test of a service reads a declared file together with others.
func IsTested(ctx context.Context, r *Reader, file string) bool {
	return r.readers.IsTested(ctx, path.Clean(file))
}
