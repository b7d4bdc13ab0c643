package history

import (
	"cmp"
	"path"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// This file finds the kind of object that resources need at a path.

// NeededKinds has the kinds of fsys that some resources need, by clean paths.
type NeededKinds map[string]string

// KindsNeededBy returns the kinds for all paths at or below which some resources declare something.
// A line or a setting accepts the file that it finds.
func KindsNeededBy(resources []drift.Resource) NeededKinds {
	kinds := NeededKinds{}
	parents := map[string]bool{}
	for i := range resources {
		r := &resources[i]
		owned, at := r.Owned()
		if !owned.IsPath() || r.Text("state") == "absent" {
			continue
		}

		at = path.Clean(at)
		for dir := path.Dir(at); !parents[dir]; dir = path.Dir(dir) {
			parents[dir] = true
		}

		switch {
		case kinds[at] != "":
		case r.LinkTarget() != "":
			kinds[at] = fsys.KindSymlink
		case owned == drift.Directory:
			kinds[at] = fsys.KindDirectory
		case !r.Traits().Shared:
			kinds[at] = fsys.KindFile
		}
	}

	for dir := range parents {
		kinds[dir] = cmp.Or(kinds[dir], fsys.KindDirectory)
	}
	return kinds
}

// At returns the kind that is needed at a path, or "".
func (k NeededKinds) At(name string) string { return k[path.Clean(name)] }
