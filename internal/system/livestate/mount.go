package livestate

import (
	"slices"

	"gyrum.ai/internal/drift"
)

// IsMount reports whether a resource mounts a file system. It does not own the directory at its path, which another resource can declare.
func IsMount(res *drift.Resource) bool {
	return slices.ContainsFunc(res.Traits().Makes, func(t drift.Thing) bool { return t.Kind == drift.LiveMount })
}
