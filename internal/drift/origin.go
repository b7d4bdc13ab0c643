package drift

// This file names where the difference between a host and its catalog comes from. The names are the
// values of the field "origin" of an item in a report.

// The origins of a difference. An item has none if it follows from other items, as a restart does, if it is no difference, if the
// host has no readable record of an apply or an adopt, or if an older version of gyrum made the report.
const (
	// OriginNew means that the host has never matched a declaration of the resource.
	OriginNew = "new"
	// OriginCatalog means that the catalog has changed, and the host still matches the earlier
	// declaration.
	OriginCatalog = "catalog"
	// OriginHost means that the host once matched the present declaration, and was changed outside
	// gyrum since then.
	OriginHost = "host"
	// OriginBoth means that the declaration has changed, and the host does not match the earlier
	// declaration either.
	OriginBoth = "both"
	// OriginDropped means that the catalog no longer declares the resource, and the item prunes it.
	OriginDropped = "dropped"
	// OriginUnknown means that the host's records do not allow a conclusion.
	OriginUnknown = "unknown"
)

// IsManualEdit reports whether a difference of this origin includes a manual edit.
func IsManualEdit(origin string) bool {
	return origin == OriginHost || origin == OriginBoth
}

// DescribeOrigin returns an origin in words for a plan, or "" if it is not one of the constants.
func DescribeOrigin(origin string) string {
	switch origin {
	case OriginNew:
		return "new in the catalog"
	case OriginCatalog:
		return "changed in the catalog"
	case OriginHost:
		return "edited on the host"
	case OriginBoth:
		return "edited on the host, and changed in the catalog too"
	case OriginDropped:
		return "no longer in the catalog"
	case OriginUnknown:
		return "gyrum cannot tell whether this was edited on the host"
	}
	return ""
}
