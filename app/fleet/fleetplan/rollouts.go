package fleetplan

import (
	"context"
	"slices"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
)

// Rollouts returns the rollouts that include a host or a pool of a view, the newest first.
func Rollouts(ctx context.Context, c Hub, v *view.Fleet) ([]view.Rollout, error) {
	all := []view.Rollout{}
	if err := c.Get(ctx, "/infra/rollouts.json", &all); err != nil {
		return nil, err
	}
	selected := map[string]bool{}
	for _, h := range v.Hosts {
		selected[h.Name] = true
	}
	all = slices.DeleteFunc(all, func(r view.Rollout) bool {
		return len(v.Hosts) < v.Total && !slices.ContainsFunc(r.Progress, func(p approval.Progress) bool { return selected[p.Host] }) &&
			!slices.ContainsFunc(v.Pools, func(p view.Pool) bool { _, has := r.Text.Pools[p.Name]; return has })
	})
	return all, nil
}

// Recent returns the open rollouts, and the newest three that have ended in the past day.
func Recent(all []view.Rollout, now time.Time) (recent []view.Rollout) {
	ended := 0
	for _, r := range all {
		if !r.Record.Ended() {
			recent = append(recent, r)
		} else if ended < 3 && now.Sub(r.Record.Since) <= 24*time.Hour {
			recent, ended = append(recent, r), ended+1
		}
	}
	return recent
}
