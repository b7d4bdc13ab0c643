// Package origin names where the difference between a host and its catalog comes from. The names are the values of the field
// "origin" of an item in a report.
package origin

// The origins of a difference. An item has none if it follows from other items, as a restart does, if it is no difference, if the
// host has no readable record of an apply or an adopt, or if an older version of gyrum made the report.
const (
	// New means that the host has never matched a declaration of the resource.
	New = "new"
	// Catalog means that the catalog has changed, and the host still matches the earlier declaration.
	Catalog = "catalog"
	// Host means that the host once matched the present declaration, and was changed outside gyrum since then.
	Host = "host"
	// Both means that the declaration has changed, and the host does not match the earlier declaration either.
	Both = "both"
	// Dropped means that the catalog no longer declares the resource, and the item prunes it.
	Dropped = "dropped"
	// Unknown means that the host's records do not allow a conclusion.
	Unknown = "unknown"
)

// IsEdit reports whether a difference of this origin includes a manual edit.
func IsEdit(origin string) bool {
	return origin == Host || origin == Both
}

// Describe returns an origin in words for a plan, or "" if it is not one of the constants.
func Describe(origin string) string {
	switch origin {
	case New:
		return "new in the catalog"
	case Catalog:
		return "changed in the catalog"
	case Host:
		return "edited on the host"
	case Both:
		return "edited on the host, and changed in the catalog too"
	case Dropped:
		return "no longer in the catalog"
	case Unknown:
		return "gyrum cannot tell whether this was edited on the host"
	}
	return ""
}
