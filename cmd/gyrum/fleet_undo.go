package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

func newFleetUndoCmd(p *program, f *fleetFlags) *cobra.Command {
	var a approveFlags
	cmd := &cobra.Command{
		Use:   "undo ROLLOUT [WORD...]",
		Short: "Restore the state before a rollout",
		Long: `undo asks each host that a rollout has changed what gyrum undo would do, shows those plans and
signs them. The undo is a rollout like any other: it needs as many signatures, waits for
freezes and pauses, and proceeds in waves. Words limit it to some hosts.

The catalog does not change, so the hosts differ from it until you publish a corrected one.

Exit codes: 0 signed, 2 some changed hosts could not be included, 3 not signed. With --wait,
also those of gyrum fleet approve.`,
		Example: `  gyrum fleet undo 01MA1EBZ7M3K5V9Q2W8XN4RTYD --wait
  gyrum fleet undo 01MA1EBZ7M3K5V9Q2W8XN4RTYD label.site=fra`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 || !journal.IsID(strings.ToUpper(args[0])) {
				return usage("name the ID of a rollout; gyrum fleet status lists them")
			}
			if a.failures < 0 {
				return usage("--max-failures must not be negative")
			}
			words := filter.Exact(strings.Join(args[1:], " "))
			if _, err := fixedFilter(words); err != nil {
				return err
			}
			return f.ask(cmd, p, func(ctx context.Context, c *operator.Client) error {
				return p.undoRollout(ctx, c, f.key, strings.ToUpper(args[0]), words, &a)
			})
		},
	}
	a.addRollout(cmd, time.Minute)
	return cmd
}

func (p *program) undoRollout(ctx context.Context, c *operator.Client, key, id, words string, a *approveFlags) error {
	r, v, err := fleetplan.Undoable(ctx, c, id, words)
	if err != nil {
		return err
	}
	labels := fleetplan.RolloutLabels(v)
	var changed []string
	for _, h := range r.Progress {
		if _, chosen := labels[h.Host]; chosen && (h.Changed || h.Result == approval.Began || h.Result == approval.Failed) {
			changed = append(changed, h.Host)
		}
	}
	plans, err := fleetplan.Undos(ctx, c, id, changed)
	if err != nil {
		return err
	}
	fmt.Fprint(p.out, p.style().UndoPlans(plans))
	var incomplete error
	digests := map[string]string{}
	for host, plan := range plans {
		if len(plan.Changes) > 0 {
			digests[host] = plan.Digest(id)
		} else if plan.Error != "" || len(plan.Lost) > 0 {
			incomplete = exit.With(drift.ExitDrift, errors.New("some hosts that the rollout has changed are not included"))
		}
	}
	a.why = cmp.Or(a.why, "undo of "+id)
	t, err := a.newText(words, time.Now())
	if err == nil {
		err = t.Schedule(digests, labels, a.waves, fleetplan.PausedHosts(v))
	}
	if err != nil {
		return usage("%w", err)
	}
	t.Undo, t.What = id, fleetplan.What(text.UndoChanges(plans))
	if withdraws := p.showWithdrawals(r, v); len(digests) == 0 && !withdraws {
		p.say("there is nothing to undo")
		return incomplete
	} else if len(digests) == 0 {
		t.ScheduleNoHost()
	}
	p.showSchedule(t, v, slices.Collect(maps.Keys(digests)))
	if err := p.signApproval(ctx, c, key, *t, a); err != nil {
		return err
	}
	return incomplete
}

// showWithdrawals names the pools whose approved state is from the rollout, and reports whether there are any.
func (p *program) showWithdrawals(r *view.Rollout, v *view.Fleet) (some bool) {
	for _, pool := range v.Pools {
		if pool.Approval == r.ID {
			some = true
			fmt.Fprintf(p.out, "New members of pool %s will get the state from before the rollout, if any. Members that joined after it keep theirs.\n", text.Clean(pool.Name))
		}
	}
	return some
}

// undoToo signs an undo that somebody else has begun, if it covers nothing but the plans that the hosts have now.
func (p *program) undoToo(ctx context.Context, c *operator.Client, key string, r *view.Rollout, a *approveFlags) error {
	undone, v, err := fleetplan.Undoable(ctx, c, r.Text.Undo, r.Text.Hosts)
	if err != nil {
		return err
	}
	hosts := slices.Concat(slices.Collect(maps.Values(r.Text.Targets))...)
	plans, err := fleetplan.Undos(ctx, c, r.Text.Undo, hosts)
	if err != nil {
		return err
	}
	if !fleetplan.CoversOnly(&r.Text, plans) {
		return fmt.Errorf("nothing was signed: a host is silent or has another plan now; begin again with gyrum fleet undo %s", r.Text.Undo)
	}
	fmt.Fprint(p.out, p.style().UndoPlans(plans))
	p.showWithdrawals(undone, v)
	fmt.Fprintf(p.out, "\nUndo of %s on %s, signed by %s: %s\n", r.Text.Undo, words.Count(len(hosts), "host"), strings.Join(r.People, ", "), r.Text.Why)
	return p.signApproval(ctx, c, key, r.Text, a)
}
