package fleet

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/status"
	"gyrum.ai/fleet/approval"
	"gyrum.ai/fleet/message"
)

// failureIn returns why an apply or a rollout failed on a host that has not recovered since, or "".
func failureIn(r *message.Report) string {
	for _, a := range slices.Backward(r.Approvals) {
		if a.Result == string(approval.Failed) && a.Ongoing {
			return "rollout failed: " + a.Why
		}
	}
	if r.Status == nil || r.Status.Apply == nil || r.Status.Apply.ExitCode == drift.ExitOK {
		return ""
	}
	if !slices.ContainsFunc(r.Status.Differences, func(d status.Difference) bool {
		// A command that runs in every apply is only a warning, unless it is what failed.
		return (d.Severity == drift.SeverityDrift || strings.HasPrefix(r.ApplyError, d.Resource.ID+": ")) && !d.Since.After(r.Status.Apply.At)
	}) {
		return "" // what it left undone has been repaired or withdrawn
	}
	why := r.ApplyError
	for _, it := range r.Applied { // old hosts send only these
		if it.Result != nil && it.Result.Status == drift.Failed {
			why = cmp.Or(why, it.Resource.ID+": "+it.Result.Error)
		}
	}
	return "last apply failed: " + cmp.Or(why, "see gyrum history on the host")
}

// obstacleIn returns why the first resource with an error cannot be checked or applied, or "".
func obstacleIn(r *message.Report) string {
	for _, it := range r.Items {
		if it.Severity == drift.SeverityError {
			return it.Resource.ID + ": " + cmp.Or(it.Blocked, it.Reason.Text)
		}
	}
	return ""
}
