package engine

import (
	"context"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/manualedit"
)

// ManualEdits returns the resources in the report of a check that were edited on the host, with what the host has in their place.
// Unless named is empty, it is limited to those resources, and takes them also if the host is not
// known to have matched them. With plain, a new line may resemble one that has a secret.
func (e *Engine) ManualEdits(ctx context.Context, report *drift.Report, named []string, plain bool) []manualedit.Edit {
	edits := []manualedit.Edit{}
	for _, item := range report.Items {
		res, isDeclared := e.Resource(item.Resource.ID)
		isNamed := slices.Contains(named, res.ID)
		if !isDeclared || e.reader == nil || len(named) > 0 && !isNamed {
			continue
		}

		refusal := ""
		isUnknown := item.Origin == drift.OriginUnknown || item.Origin == drift.OriginNew || item.Origin == ""
		switch {
		case item.Severity == drift.SeverityError && item.Blocked == "":
			refusal = "it could not be observed: " + item.Reason.Text
		case item.Severity == drift.SeverityWarn || len(item.BecauseOf) > 0 && item.Origin == "":
		case item.Origin == drift.OriginHost, isUnknown && isNamed:
			edits = append(edits, e.reader.ManualEdit(ctx, &res, item, plain))
		case item.Origin == drift.OriginBoth:
			refusal = "the catalog has changed too; merge the two changes by hand, or revert the catalog's and try again"
		case item.Origin == drift.OriginUnknown:
			refusal = "gyrum has no record of it being in sync, so the catalog may have changed; name it in the command to take the host's version"
		case isNamed:
			refusal = "the difference comes from a change of the catalog, not from an edit on the host"
		}
		if refusal != "" {
			edits = append(edits, manualedit.Edit{Resource: res.ID, Refusal: refusal})
		}
	}
	return edits
}
