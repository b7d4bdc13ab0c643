package approval

import (
	"cmp"
	"regexp"
	"slices"

	"gyrum.ai/engine/drift"
)

// NewFinding returns the first health finding that a host did not have before a change, or "".
func NewFinding(before, now []string) string {
	counters := regexp.MustCompile(`\d+ (times?|%)`) // they grow while the finding stays the same
	for _, what := range now {
		if !slices.ContainsFunc(before, func(old string) bool {
			return counters.ReplaceAllString(old, "") == counters.ReplaceAllString(what, "")
		}) {
			return what
		}
	}
	return ""
}

// KnownDrift identifies the items of a check before a patch that may remain afterwards. A failing health probe is never one of them.
func KnownDrift(items []drift.Item) (known []string) {
	for _, it := range items {
		if it.Severity != drift.SeverityWarn && it.Reason.Code != "unhealthy" {
			known = append(known, driftKey(it))
		}
	}
	return known
}

// NewDrift describes the first item of a check that KnownDrift does not cover, or returns "".
func NewDrift(known []string, items []drift.Item) string {
	for _, it := range items {
		if it.Severity != drift.SeverityWarn && !slices.Contains(known, driftKey(it)) {
			return it.Resource.ID + " is not as declared: " + cmp.Or(it.Blocked, it.Reason.Text)
		}
	}
	return ""
}

// driftKey includes the reason, so that a unit which was merely disabled is not excused for being down.
func driftKey(it drift.Item) string { return it.Resource.ID + " " + it.Reason.Code }
