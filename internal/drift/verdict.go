package drift

import (
	"cmp"
	"slices"

	"gyrum.ai/internal/record/verdict"
)

// Verdict reports whether an apply has left the host worse than before: its result is good, worse or unknown.
type Verdict struct {
	verdict.Verdict
	// Fails is set if a finding that the report's items do not show has failed the apply.
	Fails bool `json:"fails,omitempty"`
	// Outages are the services that ran before, whose unit or files the apply has changed, and that are down or in a loop now.
	Outages []string `json:"outages,omitempty"`
	// NewImages are the containers that the apply has recreated from another image.
	NewImages []string `json:"new_images,omitempty"`
}

// Findings returns the drift of a check for a verdict.
func Findings(items []Item) (found []verdict.Finding) {
	for _, it := range items {
		if it.Severity != SeverityWarn {
			due := it.Action.Verb == Run || slices.Contains([]string{"stale", "outdated", "input-changes", "reload-needed"}, it.Reason.Code)
			found = append(found, verdict.Finding{Kind: verdict.Drift, Subject: it.Resource.ID, Aspect: it.Reason.Code, Due: due,
				Text: it.Resource.ID + " is not as declared: " + cmp.Or(it.Blocked, it.Reason.Text)})
		}
	}
	return found
}

// Broken returns the findings of the report's verdict that none of its items shows.
func (r *Report) Broken() (found []*verdict.Finding) {
	if r.Verdict == nil {
		return nil
	}
	for i, f := range r.Verdict.Findings {
		shown := slices.ContainsFunc(r.Items, func(it Item) bool {
			return it.Severity != SeverityWarn && it.Resource.ID == f.Resource && (f.Kind == verdict.Drift || it.Resource.ID == it.Resource.Type+":"+f.Subject)
		})
		if !shown {
			found = append(found, &r.Verdict.Findings[i])
		}
	}
	return found
}
