package history

import (
	"path"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

// This file finds the kind of object that resources need at a path.

// KindNeededAt returns the kind of fsys that some resources need at a path, or "" if they declare
// nothing at or below it. A line or a setting accepts the file that it finds.
func KindNeededAt(resources []drift.Resource, name string) (kind string) {
	name = path.Clean(name)
	for i := range resources {
		r := &resources[i]
		owned, at := r.Owned()
		at = path.Clean(at)
		if !owned.IsPath() || !subpath.Within(at, name) || r.Text("state") == "absent" {
			continue
		}

		switch {
		case at != name:
			kind = fsys.KindDirectory
		case r.LinkTarget() != "":
			return fsys.KindSymlink
		case owned == drift.Directory:
			return fsys.KindDirectory
		case !r.Traits().Shared:
			return fsys.KindFile
		}
	}
	return kind
}
