// Package origin names where the difference between a host and its catalog comes from. The names are the values of the field
// "origin" of an item in a report.
package origin

// The origins of a difference. An item has none if it follows from other items, as a restart does, if it is no difference, or if an
// older version of gyrum made the report.
const (
	// Catalog means that the declaration is new or has changed, and no edit of the host is known.
	Catalog = "catalog"
	// Host means that the host once matched the present declaration, and was changed outside gyrum since then.
	Host = "host"
	// Both means that the declaration has changed, and the host does not match the earlier declaration either.
	Both = "both"
	// Unknown means that the host's records do not allow a conclusion.
	Unknown = "unknown"
)

// IsEdit reports whether a difference of this origin includes a manual edit.
func IsEdit(origin string) bool {
	return origin == Host || origin == Both
}
