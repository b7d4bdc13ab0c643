package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/fleet/hubsetup"
	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/fleet/publish"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/controller"
)

func newFleetInitCmd(p *program, f *fleetFlags) *cobra.Command {
	var ssh sshFlags
	var s hubsetup.Setup
	cmd := &cobra.Command{
		Use:   "init DESTINATION",
		Short: "Set up a hub over SSH",
		Long: `init logs in to a machine as gyrum ssh does, installs the package gyrum-hub with apt if it is
missing, and starts a hub on all interfaces with you as its admin. It refuses a hub that has
other settings. In the catalog, it writes the hub's URL to hub.url, and your key to signers
unless that file exists. Commit both.`,
		Example: `  gyrum fleet init admin@hub.example.org
  gyrum fleet init admin@192.0.2.7 --address hub.example.org:443 --name alice`,
		Args: oneArg("the SSH destination of the hub"),
		RunE: func(cmd *cobra.Command, args []string) error {
			s.Destination, s.Key, s.CacheDir = args[0], f.key, p.cacheDir()
			return ssh.control(cmd, p, func(c *controller.Controller) error {
				url, err := s.Run(cmd.Context(), c)
				if err == nil {
					p.print(map[string]string{"url": url}, func() { fmt.Fprintln(p.out, url) })
				}
				return err
			})
		},
	}
	ssh.add(cmd, p)
	cmd.Flags().StringVar(&s.Address, "address", "", "the `HOST[:PORT]` at which hosts reach the hub; by default the host that ssh connects to, with port 8443")
	cmd.Flags().StringVar(&s.Name, "name", "", "your `NAME` on the hub and in signers; by default your user name")
	return cmd
}

func newSSHJoinCmd(p *program, ssh *sshFlags) *cobra.Command {
	f, o := &fleetFlags{}, inviteFlags{valid: time.Hour}
	cmd := &cobra.Command{
		Use:   "join [FILTER...]",
		Short: "Enroll hosts in a hub",
		Long: `join invites each host and runs gyrum join on it. Where the package gyrum is missing, it is
installed with apt first. Hosts that have joined are skipped. Publish the catalog first.`,
		Example: `  gyrum ssh join
  gyrum ssh join web-7 --replace`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			signers, err := publish.ReadSigners(p.flags.catalog)
			if err != nil {
				return err
			}
			return f.ask(cmd, p, func(ctx context.Context, hub *operator.Client) error {
				v, err := fleetplan.Selected(ctx, hub)
				if err != nil {
					return err
				}
				return ssh.control(cmd, p, func(c *controller.Controller) error {
					return c.Join(filter.Exact(strings.Join(args, " ")), v, o.replace, func(host string) (fmt.Stringer, error) {
						return p.newInvitation(ctx, hub, f.key, host, signers, o)
					})
				})
			})
		},
	}
	f.add(cmd, p)
	cmd.Flags().BoolVar(&o.replace, "replace", false, "also join hosts whose name has joined already")
	return cmd
}
