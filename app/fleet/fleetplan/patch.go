package fleetplan

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/remote"
)

const (
	// patchPlanners is how many hosts refresh their package lists at the same time.
	patchPlanners = 32
	// patchPlanTime is how long one of them may take.
	patchPlanTime = 10 * time.Minute
)

// Patches asks the hosts of a view for their plans.
func Patches(ctx context.Context, c *operator.Client, v *view.Fleet, q view.PatchQuery) map[string]*view.PatchPlan {
	plans := map[string]*view.PatchPlan{}
	var hosts []string
	for _, h := range v.Hosts {
		plans[h.Name] = new(view.PatchPlan)
		hasOwnReason := h.State == filter.Silent || h.Outdated // the hub names it
		if h.Behind && !hasOwnReason {                         // the new one may pin a version
			plans[h.Name].Error = "it has not checked the published catalog"
		} else {
			hosts = append(hosts, h.Name)
		}
	}
	remote.Each(hosts, patchPlanners, func(host string) {
		own := *c // signing in again changes the client
		plan, err := awaitPatchPlan(ctx, &own, host, q)
		if err != nil {
			plan = view.PatchPlan{Error: err.Error()}
		}
		*plans[host] = plan
	})
	return plans
}

func awaitPatchPlan(ctx context.Context, c *operator.Client, host string, q view.PatchQuery) (view.PatchPlan, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, patchPlanTime, fmt.Errorf("no plan within %s", patchPlanTime))
	defer cancel()
	for {
		var plan view.PatchPlan
		switch err := c.Post(ctx, "/infra/hosts/"+url.PathEscape(host)+"/patch-plan", q, &plan); {
		case NotFound(err):
			return plan, errors.New("the host was just removed")
		case err != nil:
			return plan, err
		case !plan.Pending:
			return plan, approval.CheckVersions(plan.Versions())
		}
		if err := remote.Sleep(ctx, time.Second); err != nil {
			return plan, err
		}
	}
}
