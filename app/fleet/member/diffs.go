package member

import (
	"context"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/engine"
)

// diffsOf returns the lines that the items of a report would change, and what is missing from
// them, by the ids of their resources.
func diffsOf(ctx context.Context, e *engine.Engine, r *message.Report) (map[string]string, map[string]message.Unshown) {
	texts := map[string]string{}
	unshown := map[string]message.Unshown{}
	for _, it := range r.Items {
		if r.Changes[it.Resource.ID] == "" {
			continue
		}

		text, missing := filediff.ForReport(ctx, e, it)
		if text != "" {
			texts[it.Resource.ID] = text
		}
		if missing.Reason != "" {
			unshown[it.Resource.ID] = missing
		}
	}
	return texts, unshown
}
