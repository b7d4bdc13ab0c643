package approval

import (
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// KnownDrift identifies the items of a check before a patch, for NewDrift. A failing health probe is never one of them.
func KnownDrift(items []drift.Item) (known []string) {
	for _, f := range drift.Findings(items) {
		if f.Aspect != "unhealthy" {
			known = append(known, f.Subject+" "+f.Aspect)
		}
	}
	return known
}

// NewDrift describes the first item of a check that KnownDrift does not cover, or returns "".
func NewDrift(known []string, items []drift.Item) string {
	var before verdict.Snapshot
	for _, key := range known {
		if at := strings.LastIndex(key, " "); at >= 0 {
			before.Findings = append(before.Findings, verdict.Finding{Kind: verdict.Drift, Subject: key[:at], Aspect: key[at+1:]})
		}
	}
	return verdict.Judge(before, verdict.Snapshot{Findings: drift.Findings(items)}, verdict.Change{Patch: true}).Why()
}
