package hostagent

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/agent"
	"gyrum.ai/app/change"
	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/patch"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/tool"
)

// PatchOrderArgument precedes the file of a patchOrder on the command line of gyrum-patch@.service.
const PatchOrderArgument = "serve-patch-order"

// patchOrder is what the agent asks of gyrum-patch@.service. Without Approval, it only plans.
type patchOrder struct {
	Host     string   `json:"host"`
	Catalog  string   `json:"catalog"`
	StateDir string   `json:"state_dir"`
	Security bool     `json:"security,omitempty"`
	Reboot   bool     `json:"reboot,omitempty"`
	Approval string   `json:"approval,omitempty"`
	People   []string `json:"people,omitempty"`
	Versions []string `json:"versions,omitempty"`
}

// newPatcher returns the agent's side of gyrum-patch@.service.
func newPatcher(c engine.Config) *member.Patcher {
	file := func(name string) string { return filepath.Join(c.StateDir, "agent/patch", name) }
	start := func(ctx context.Context, name string, o patchOrder) error {
		o.Host, o.Catalog, o.StateDir = c.Host, c.Catalog, c.StateDir
		if err := placeOrder(file(name), o); err != nil {
			return err
		}
		return agent.StartPatch(ctx, name)
	}
	failure := func(err error) error {
		return fmt.Errorf("gyrum patch %w; see journalctl -u 'gyrum-patch@*' on the host", err)
	}
	return &member.Patcher{Boot: sandboxedBootState,
		Plan: func(ctx context.Context, q view.PatchQuery) (*view.PatchPlan, error) {
			plan, name := &view.PatchPlan{}, "plan-"+q.ID
			done, err := orderResult(file(name), plan)
			switch plan.Pending = !done; {
			case err == nil:
			case !errors.Is(err, fs.ErrNotExist):
				return nil, failure(err)
			case pruneOrders(file("plan-*"), time.Hour) == 0: // one at a time, however often the hub asks
				return plan, start(ctx, name, patchOrder{Security: q.Security, Reboot: q.Reboot})
			}
			return plan, nil
		},
		Start: func(ctx context.Context, v *approval.Valid, versions []string) error {
			pruneOrders(file("*"), approval.Longest)
			return start(ctx, v.ID, patchOrder{Approval: v.ID, People: v.People, Versions: versions, Reboot: v.Patch.Reboot})
		},
		Result: func(id string) (*member.PatchResult, error) {
			result := &member.PatchResult{}
			switch done, err := orderResult(file(id), result); {
			case err != nil:
				return nil, failure(err)
			case !done:
				return nil, nil
			}
			return result, nil
		},
	}
}

// sandboxedBootState is bootState with the start time of systemd in the ID. In a container, the agent's private /proc has the boot ID of
// the machine outside, which a reboot of the container does not change.
func sandboxedBootState(ctx context.Context) (id string, up bool) {
	started, err := tool.Systemctl(ctx, 30*time.Second, "show", "--value", "--property=UserspaceTimestampMonotonic")
	if err != nil {
		return "", false
	}
	if id, up = change.BootState(ctx); id == "" || started == "" {
		return "", false
	}
	return id + " " + started, up
}

// ServePatchOrder is the program of gyrum-patch@.service. runner returns the runner for an order's catalog and state directory.
func ServePatchOrder(ctx context.Context, file string, runner func(catalog, host, stateDir string) change.Runner) error {
	return runOrder(file, func(o *patchOrder) any {
		r, q := runner(o.Catalog, o.Host, o.StateDir), change.New(change.Patch)
		r.Confirmer.Approval, r.Confirmer.People = o.Approval, strings.Join(o.People, " ")
		if o.Approval == "" {
			q.Patch = patch.Options{Security: o.Security, Reboot: o.Reboot}
			plan, _ := planPatch(ctx, r, q)
			return plan
		}
		q.Patch = change.ExactVersions(o.Versions, o.Reboot)
		before := agent.InstalledVersions(ctx)
		outcome, err := executePatch(ctx, r, q, before)
		result := member.PatchResult{At: time.Now().UTC()}
		if err != nil {
			r.Observer.Note("%v", err)
			result.Error, result.Untouched = err.Error(), len(before) > 0 && slices.Equal(before, agent.InstalledVersions(ctx))
		} else if patch := outcome.Result.After.Patch; patch != nil {
			result.Rebooting, result.Note = patch.Rebooting, leftToDo(patch)
		}
		return result
	})
}

func planPatch(ctx context.Context, r change.Runner, q change.Request) (plan *view.PatchPlan, hash string) {
	q.DryRun = true
	outcome, err := r.Do(ctx, q)
	if outcome.Plan == nil {
		return &view.PatchPlan{Error: err.Error()}, ""
	}
	return change.PatchPlan(outcome.Plan), outcome.Plan.PlanHash
}

// executePatch patches the host if it will have all approved versions afterwards. A canary that skipped one would not have tested it.
func executePatch(ctx context.Context, r change.Runner, q change.Request, installed []string) (*change.Outcome, error) {
	plan, hash := planPatch(ctx, r, q)
	if plan.Error != "" {
		return nil, errors.New(plan.Error)
	}
	have := append(plan.Versions(), installed...)
	for _, version := range q.Patch.Versions {
		if !slices.Contains(have, version) && !strings.HasSuffix(version, "="+drift.NoVersion) { // an old kernel may stay, or be gone already
			return nil, fmt.Errorf("nothing was changed: %s was approved, but the package has since been held, removed or upgraded further", version)
		}
	}
	q.ConfirmPlan = hash
	return r.Do(ctx, q)
}

// leftToDo says what still runs old code after a patch, or returns "".
func leftToDo(p *drift.Patch) string {
	var left []string
	if p.RebootDue != "" {
		left = append(left, "a reboot is due")
	}
	if len(p.Unmanaged) > 0 {
		left = append(left, "not restarted: "+text.SomeNames(p.Unmanaged))
	}
	return strings.Join(left, "; ")
}
