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

// FailedChange returns the rollout in which one of a view's changes has failed, or nil if none has, or each has succeeded since. all
// has the newest rollout first.
func FailedChange(v *view.Fleet, all []view.Rollout) *view.Rollout {
	for _, change := range v.Changes {
		// A restart has the same digest whatever causes it, so only its cause identifies a change.
		isCause := func(other view.Change) bool { return slices.Contains(change.BecauseOf, other.Resource.ID) }
		if slices.ContainsFunc(v.Changes, isCause) {
			continue
		}
		for i, r := range all {
			if !r.Includes(change) {
				continue
			}
			if r.Failure() != nil {
				return &all[i]
			}
			if r.Record.State == approval.Done {
				break
			}
		}
	}
	return nil
}

// FailedPatch returns the rollout in which a patch has failed, or nil if it has not, or has succeeded since. Two patches are the same
// if they share a version, or if both only reboot.
func FailedPatch(patch *approval.Patch, all []view.Rollout) *view.Rollout {
	for i, r := range all {
		old := r.Text.Patch
		if old == nil || !r.Record.Ended() {
			continue
		}
		same := slices.ContainsFunc(old.Versions, func(v string) bool { return slices.Contains(patch.Versions, v) }) ||
			len(patch.Versions) == 0 && patch.Reboot && old.Reboot && len(old.Versions) == 0
		if same && r.Failure() != nil {
			return &all[i]
		} else if same && r.Record.State == approval.Done {
			return nil
		}
	}
	return nil
}
