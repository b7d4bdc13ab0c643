package apply

import (
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// discards returns the local changes that the action on a checkout would lose, or the entries that a directory would lose on a file
// system that the confirmed plan mounts, or behind a symlink that it changes.
func (r *run) discards(s *plan.Step) []string {
	var params struct {
		Discard []string `json:"discard"`
		Remove  []string `json:"remove"`
	}
	if s.Decision != nil && s.Resource.Enables("only_declared") && r.isUnseen(s) {
		_ = json.Unmarshal(s.Decision.Params, &params) // as below
		return params.Remove
	}
	if s.Decision != nil && s.Resource.Traits().Render == drift.RenderGit {
		_ = json.Unmarshal(s.Decision.Params, &params) // an action without parameters discards nothing
	}
	return params.Discard
}

// isUnseen reports whether the confirmed plan may have seen another directory at the step's path.
func (r *run) isUnseen(s *plan.Step) bool {
	return s.OnNewMount(r.confirmed) || plan.ChangesOf(r.confirmed).Redirect(s)
}

// unconfirmedDiscards lists what a step would lose although the confirmed plan did not name it, such as files that a command or a
// service has written since. It returns "" if there is nothing. AutoConfirm confirms later passes, but not their losses.
func (r *run) unconfirmedDiscards(s *plan.Step) string {
	lost := r.discards(s)
	if len(lost) == 0 {
		return ""
	}
	if i := slices.IndexFunc(r.confirmed, func(c *plan.Step) bool { return c.Resource.ID == s.Resource.ID }); i >= 0 {
		named := r.discards(r.confirmed[i])
		lost = slices.DeleteFunc(lost, func(change string) bool { return slices.Contains(named, change) })
	}
	return strings.Join(lost, ", ")
}
