package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/engine/journal"
)

func newFleetRolloutsCmd(p *program, f *fleetFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "rollouts [WORD...] | rollouts ID",
		Short: "List rollouts, or show one with the result of each host",
		Long: `rollouts lists the rollouts of the selected hosts, the newest first. The hub keeps them for 31
days. With an ID, it shows the changes and each host's wave, result, start and duration.
The exit code does not depend on the results.`,
		Example: `  gyrum fleet rollouts role:web
  gyrum fleet rollouts 01MA1EBZ7M3K5V9Q2W8XN4RTYD -o json`,
		Args: filterArgs,
		RunE: f.run(p, func(ctx context.Context, c *operator.Client, args []string) error {
			if len(args) == 1 && journal.IsID(strings.ToUpper(args[0])) {
				r, err := fleetplan.Rollout(ctx, c, strings.ToUpper(args[0]))
				if err == nil {
					p.print(r, func() { fmt.Fprint(p.out, p.style().Rollout(r, time.Now())) })
				}
				return err
			}
			v, err := fleetplan.Selected(ctx, c, args...)
			if err != nil {
				return err
			}
			all, err := fleetplan.Rollouts(ctx, c, v)
			if err == nil {
				p.print(all, func() { fmt.Fprint(p.out, p.style().RolloutList(all, time.Now())) })
			}
			return err
		}),
	}
}
