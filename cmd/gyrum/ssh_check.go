package main

import (
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/ssh/controller"
)

func newSSHCheckCmd(p *program, f *sshFlags) *cobra.Command {
	var sel selectionFlags
	cmd := &cobra.Command{
		Use:   "check [FILTER...]",
		Short: "Show how the hosts differ from the catalog",
		Long: `check runs gyrum check on each host and shows one plan, in which identical changes are grouped.

A host on which a rollout has failed is not in sync until it is well again or the change is undone.

Exit codes: 0 all in sync, 2 drift or a problem found, 1 a host is unreachable, has an error or
has not recovered from a rollout.`,
		Example: `  gyrum ssh check
  gyrum ssh check role:web --diff
  gyrum ssh check -o json >plan.json`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.control(cmd, p, func(c *controller.Controller) error {
				c.Detail = sel.detail(p.out)
				return c.Check(strings.Join(args, " "), sel.Selection, forwarded(cmd, sshCheckFlags...))
			})
		},
	}
	sel.add(p, cmd)
	flags := newCheckCmd(p).Flags()
	for _, name := range sshCheckFlags {
		cmd.Flags().AddFlag(flags.Lookup(name))
	}
	return cmd
}

// sshCheckFlags are the flags of check that only the hosts interpret.
var sshCheckFlags = []string{"speculate", "validate", "timings", "save"}
