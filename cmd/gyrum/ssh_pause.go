package main

import (
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/controller"
)

func newSSHPauseCmd(p *program, f *sshFlags) *cobra.Command {
	a := newApplyFlags(change.Pause)
	cmd := &cobra.Command{
		Use:   "pause [FILTER...] --for TIME --reason TEXT",
		Short: "Block applies on the hosts temporarily",
		Long:  "pause runs gyrum pause on each host. The pause holds for all controllers and for local applies.",
		Example: `  gyrum ssh pause db-1 --for 2h --reason "we are moving the database"
  gyrum ssh pause db-1 --end`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := a.checkPause(cmd); err != nil {
				return err
			}
			return f.send(cmd, p, args, a.Request)
		},
	}
	a.addPause(cmd)
	return cmd
}

func newSSHConfirmCmd(p *program, f *sshFlags) *cobra.Command {
	q := change.New(change.Confirm)
	cmd := &cobra.Command{
		Use:   "confirm [FILTER...]",
		Short: "Keep the changes of an apply with --confirm-within",
		Long:  "confirm runs gyrum confirm through a new connection. gyrum ssh apply does this itself,\nunless it fails or is interrupted.",
		Example: `  gyrum ssh confirm role:web
  gyrum ssh confirm web-1 --undo`,
		ValidArgsFunction: p.completeHosts,
		RunE:              func(cmd *cobra.Command, args []string) error { return f.send(cmd, p, args, q) },
	}
	cmd.Flags().BoolVar(&q.Reject, "undo", false, "undo the apply now")
	return cmd
}

func (f *sshFlags) send(cmd *cobra.Command, p *program, filters []string, q change.Request) error {
	return f.control(cmd, p, func(c *controller.Controller) error { return c.Send(filter.Exact(strings.Join(filters, " ")), q) })
}
