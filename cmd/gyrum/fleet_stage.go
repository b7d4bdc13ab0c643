package main

import (
	"context"

	"github.com/spf13/cobra"

	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/fleet/publish"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ui/term"
)

func newFleetPromoteCmd(p *program, f *fleetFlags) *cobra.Command {
	o := publish.Options{Promote: true}
	cmd := &cobra.Command{
		Use:   "promote",
		Short: "Publish the staged catalog for all hosts",
		Long: `promote publishes the catalog that gyrum fleet publish --to has staged. It refuses, with exit
code 3, unless your checkout has exactly that content and every staged host is in sync with
it and known to be healthy. As after any publish, changes outside enforced roles need an approval.`,
		Example: `  gyrum fleet publish --to label.env=staging
  gyrum fleet approve label.env=staging --wait
  gyrum fleet promote`,
		Args: noArgs,
		RunE: p.runPublish(f, &o),
	}
	cmd.Flags().StringVar(&o.To, "to", "", "promote only to the hosts that these `WORDS` select")
	cmd.Flags().BoolVar(&o.Force, "force", false, "promote although staged hosts are not in sync or not healthy, or the hub has a commit that this checkout lacks")
	return cmd
}

// runPublish returns the body of the commands publish and promote.
func (p *program) runPublish(f *fleetFlags, o *publish.Options) runFunc {
	return func(cmd *cobra.Command, _ []string) (err error) {
		if o.To = filter.Exact(o.To); cmd.Flags().Changed("to") && (o.To == "" || o.Recover) {
			return usage("--to needs words such as label.env=staging, and cannot be combined with --recover")
		}
		if o.Stage, err = fixedFilter(o.To); err != nil {
			return err
		}
		return f.ask(cmd, p, func(ctx context.Context, c *operator.Client) error {
			publisher := p.publisher()
			publisher.Options, publisher.Bar = *o, p.progress()
			defer publisher.Bar.Close()
			if term.IsTerminal(p.in) {
				publisher.Confirm = func(question string) (bool, error) { return p.confirmAt(ctx, question) }
			}
			return publisher.Publish(ctx, c, f.key)
		})
	}
}

// fixedFilter parses words that may only ask what the catalog says about a host.
func fixedFilter(words string) (filter.Filter, error) {
	chosen, err := filter.Parse(words)
	if err != nil {
		return chosen, usage("%w", err)
	}
	if !chosen.Fixed() {
		return chosen, usage("%s: a host can verify only its name, its roles and its labels; use host:, role:, pool: and label.NAME=VALUE", words)
	}
	return chosen, nil
}
