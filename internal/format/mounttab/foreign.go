package mounttab

import (
	"slices"

	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

var foreignType = lazy.Whole(`nfs4?|cifs|smb3?|fuse(\..*)?|9p|virtiofs|ceph|glusterfs|lustre|afs|autofs`)

// Foreign returns the visible mounts of FUSE and network file systems, and the places where one may be mounted on demand. It omits the
// root of the system, and mounts inside another of these.
func Foreign(mounts []Mount) (foreign []Mount) {
	for _, m := range mounts {
		foreign = slices.DeleteFunc(foreign, func(covered Mount) bool { return covered.Path == m.Path })
		if m.Path != "/" && foreignType().MatchString(m.Type) {
			foreign = append(foreign, m)
		}
	}
	return slices.DeleteFunc(slices.Clone(foreign), func(m Mount) bool {
		return slices.ContainsFunc(foreign, func(outer Mount) bool { return outer.Path != m.Path && subpath.Within(m.Path, outer.Path) })
	})
}
