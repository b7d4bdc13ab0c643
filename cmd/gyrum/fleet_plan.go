package main

import (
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
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
)

func newFleetPlanCmd(p *program, f *fleetFlags) *cobra.Command {
	var against string
	var markdown bool
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "plan [WORD...]",
		Short: "Show what would change on the hosts",
		Long: `plan runs a check on the selected hosts and shows what an apply would change. Identical changes
are grouped.

With --against, it contacts no host. It replays each host's latest tape against another version
of the catalog and shows the additional changes. --markdown formats them as a merge request
comment. The result is unknown for a host that is silent or whose tape is older than its last
report.

Exit codes: 0 no changes, 2 changes, 1 a result is unknown.`,
		Example: `  gyrum fleet plan role:web
  gyrum fleet plan --against . --markdown >comment.md`,
		Args: filterArgs,
		RunE: f.run(p, func(ctx context.Context, c *operator.Client, args []string) error {
			v, err := p.fleetPlan(ctx, c, strings.Join(args, " "), against, wait)
			if err != nil {
				return err
			}
			unknown := slices.Sorted(maps.Keys(v.Unknown))
			if markdown {
				fmt.Fprint(p.out, text.FleetMarkdown(v, unknown))
			} else {
				p.print(v, func() {
					fmt.Fprint(p.out, p.style().FleetPlan(v, true))
					switch {
					case against != "" && text.WritesFiles(v):
						fmt.Fprintln(p.out,
							"\nA tape has no lines of files; gyrum diff-catalog shows the changed ones.")
					case len(v.Changes)+len(unknown) > 0:
					case against != "" && v.States[filter.Drift]+v.States[filter.Error] > 0:
						fmt.Fprintln(p.out, "This catalog adds no change. gyrum fleet status shows what differs already.")
					default:
						fmt.Fprintln(p.out, "Nothing would change.")
					}
				})
			}
			for _, line := range text.UnknownHosts(v) {
				p.say("%s", line)
			}
			if len(unknown) > 0 {
				return exit.With(drift.ExitError, nil)
			}
			if len(v.Changes) > 0 {
				return exit.With(drift.ExitDrift, nil)
			}
			return nil
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&against, "against", "", "replay the latest tapes against this `CATALOG` without contacting hosts")
	flags.BoolVar(&markdown, "markdown", false, "print Markdown")
	flags.DurationVar(&wait, "wait", time.Minute, "how long to wait for the hosts, a `TIME`")
	_ = cmd.MarkFlagDirname("against")
	return cmd
}

func (p *program) fleetPlan(ctx context.Context, c *operator.Client, words, against string, wait time.Duration) (*view.Fleet, error) {
	bar := p.progress()
	defer bar.Close()
	if against == "" {
		return fleetplan.Check(ctx, c, words, wait, bar.Say)
	}
	store, err := p.store()
	if err != nil {
		return nil, err
	}
	defer store.Close()
	v, err := fleetplan.Replay(ctx, c, words, against, store, wait, bar.Say)
	if wrong, is := errors.AsType[*engine.CatalogError](err); is {
		p.printFindings(distinctFindings(wrong.Findings))
		return nil, fmt.Errorf("%s has errors", against)
	}
	return v, err
}
