package livestate

import "gyrum.ai/internal/drift"

// Field returns the declared field that names what a type makes of a kind, or "" if it makes no such thing.
func Field(traits *drift.Traits, kind drift.ThingKind) string {
	for _, thing := range traits.Makes {
		if thing.Kind == kind {
			return thing.Field
		}
	}
	return ""
}

// IsProject reports whether a resource is a Compose project.
func IsProject(res *drift.Resource) bool { return Field(res.Traits(), drift.LiveComposeProject) != "" }

// BorrowsPath reports whether a resource manages only the permissions of its path, which another resource may own.
func BorrowsPath(res *drift.Resource) bool {
	return Field(res.Traits(), drift.LivePermissions) == "path"
}
