package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/fleet/hubsetup"
	"gyrum.ai/app/fleet/operator"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ui/exit"
)

// fleetFlags are the flags of all commands about a fleet.
type fleetFlags struct{ hub, key string }

func newFleetCmd(p *program) *cobra.Command {
	f := &fleetFlags{}
	cmd := &cobra.Command{
		Use:   "fleet",
		Short: "Manage hosts through a hub",
		Long: `fleet manages the hosts that have joined a hub. Its URL comes from --hub, GYRUM_HUB or the
catalog's file hub.url, which gyrum fleet init writes. You authenticate with your SSH key.

Filter terms select hosts. A host must match all of them:

  web-1                  the name contains this
  host:web-* role:web    a name, or a role
  label.site=fra         a label of the host's record
  pool:web               a member of this pool
  state:drift            in-sync, drift, error, silent, new, old-catalog or paused
  health:degraded        healthy, degraded or unknown
  seen:>2h               the last heartbeat is more than 2 hours old; 7d is a week
  package:nginx          the catalog declares this resource there; * is a wildcard
  package:nginx=absent   it has this state or version now; =unknown if the hub cannot know
  differs:file:/etc/*    this resource differs
  -role:db               not this`,
		Args: unknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	f.add(cmd, p)
	cmd.AddCommand(newFleetStatusCmd(p, f), newFleetPlanCmd(p, f), newFleetPublishCmd(p, f), newFleetInviteCmd(p, f), newFleetRemoveCmd(p, f), newFleetCheckCmd(p, f),
		newFleetCosignCmd(p, f), newFleetApproveCmd(p, f), newFleetStopCmd(p, f), newFleetOpenCmd(p, f), newFleetUndoCmd(p, f), newFleetPromoteCmd(p, f),
		newFleetPatchCmd(p, f), newFleetRolloutsCmd(p, f), newFleetInitCmd(p, f))
	return cmd
}

func (f *fleetFlags) add(cmd *cobra.Command, p *program) {
	home, _ := os.UserHomeDir()
	flags := cmd.PersistentFlags()
	flags.StringVar(&f.hub, "hub", p.getenv("GYRUM_HUB"), "the `URL` of the hub, https://HOST:PORT#KEY; by default $GYRUM_HUB")
	flags.StringVar(&f.key, "key", cmp.Or(p.getenv("GYRUM_KEY"), filepath.Join(home, ".ssh/id_ed25519")), "SSH key `FILE`; by default $GYRUM_KEY")
}

// hubURL returns the URL from --hub, GYRUM_HUB or the catalog, or "" if there is no hub.
func (f *fleetFlags) hubURL(p *program) string {
	return cmp.Or(f.hub, hubsetup.SavedURL(p.flags.catalog))
}

// ask connects with the hub for one command.
func (f *fleetFlags) ask(cmd *cobra.Command, p *program, do func(ctx context.Context, c *operator.Client) error) error {
	if cmd.Flags().Changed("host") { // ignoring it would act on all hosts
		return usage("%s does not take --host. publish --to, status, plan and approve select hosts with filters such as host:%s",
			cmd.CommandPath(), p.flags.host)
	}
	f.hub = f.hubURL(p)
	if f.hub == "" {
		return usage("name the hub with --hub or GYRUM_HUB; gyrum-hub prints its URL when it starts")
	}
	hub, err := operator.ParseHub(f.hub)
	if err != nil {
		return usage("--hub: %w", err)
	}
	c, err := operator.Open(cmd.Context(), hub, f.key, p.cacheDir())
	if err != nil {
		return err
	}
	return errors.Join(do(cmd.Context(), c), c.Close())
}

// run returns the RunE of a command that has nothing to check before it connects with the hub.
func (f *fleetFlags) run(p *program, do func(ctx context.Context, c *operator.Client, args []string) error) runFunc {
	return func(cmd *cobra.Command, args []string) error {
		return f.ask(cmd, p, func(ctx context.Context, c *operator.Client) error { return do(ctx, c, args) })
	}
}

// filterArgs returns a usage error for a malformed filter, before the hub is asked.
func filterArgs(_ *cobra.Command, args []string) error {
	if _, err := filter.Parse(strings.Join(args, " ")); err != nil {
		return usage("%w", err)
	}
	return nil
}

func newFleetStatusCmd(p *program, f *fleetFlags) *cobra.Command {
	var csv bool
	cmd := &cobra.Command{
		Use:   "status [WORD...]",
		Short: "Show drift and host states across the fleet",
		Long: `status lists each distinct change with the number of affected hosts, then one line per host.
Above 100 hosts, it lists only those that are degraded, have an error or lack a report, unless
you add a filter or -v. Their open rollouts and the last three of the past day follow.
A filter for a resource adds its state and version on each host.

Exit codes: 0 all selected hosts are as declared, 1 one has an error or a failed apply, or does
not report, 2 one differs or has not checked the newest catalog.`,
		Example: `  gyrum fleet status
  gyrum fleet status state:silent
  gyrum fleet status package:nginx
  gyrum fleet status role:web label.site=fra --csv >hosts.csv`,
		Args: filterArgs,
		RunE: f.run(p, func(ctx context.Context, c *operator.Client, args []string) error {
			v, err := fleetplan.Selected(ctx, c, args...)
			if err != nil {
				return err
			}
			if csv {
				var table string
				if err := c.Get(ctx, "/infra/hosts.csv?q="+url.QueryEscape(strings.Join(args, " ")), &table); err != nil {
					return err
				}
				fmt.Fprint(p.out, table)
				return exit.For(v)
			}
			rollouts, err := fleetplan.Rollouts(ctx, c, v)
			if err != nil {
				return err
			}
			v.Rollouts = fleetplan.Recent(rollouts, time.Now())
			p.print(v, func() {
				fmt.Fprint(p.out, p.style().Fleet(v, p.flags.verbose || len(args) > 0, time.Now()))
				fmt.Fprint(p.out, p.style().Search(v, time.Now()))
				fmt.Fprint(p.out, p.style().Rollouts(v.Rollouts, time.Now()))
			})
			return exit.For(v)
		}),
	}
	cmd.Flags().BoolVar(&csv, "csv", false, "print a table of the hosts as CSV")
	return cmd
}

func newFleetRemoveCmd(p *program, f *fleetFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "remove HOST",
		Short: "Revoke a host's access to the hub",
		Long: `remove disconnects a host and revokes its credentials. Nothing changes on
the host itself. A host that is still in the catalog can join again with a new invitation.`,
		Example: `  gyrum fleet remove web-7`,
		Args:    oneArg("the name of a host"),
		RunE: f.run(p, func(ctx context.Context, c *operator.Client, args []string) error {
			return c.Do(ctx, "DELETE", "/infra/hosts/"+url.PathEscape(args[0]), nil, nil)
		}),
	}
}

func newFleetCheckCmd(p *program, f *fleetFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "check [HOST]",
		Short: "Request a check on one host or all hosts",
		Long: `check requests a full check and returns once it has started. The result
appears in gyrum fleet status.`,
		Example: `  gyrum fleet check web-7
  gyrum fleet check`,
		Args: optionalArg("host"),
		RunE: f.run(p, func(ctx context.Context, c *operator.Client, args []string) error {
			path := "/infra/check"
			if len(args) > 0 {
				path = "/infra/hosts/" + url.PathEscape(args[0]) + "/check"
			}
			return c.Post(ctx, path, nil, nil)
		}),
	}
}

func newFleetOpenCmd(p *program, f *fleetFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "open",
		Short: "Print a sign-in link for the hub's web UI",
		Long: `open prints a single-use sign-in link, valid for 15 minutes. Do not share it: whoever opens it
first is signed in as you.`,
		Example: `  xdg-open "$(gyrum fleet open)"`,
		Args:    noArgs,
		RunE: f.run(p, func(ctx context.Context, c *operator.Client, _ []string) error {
			var link view.Link
			if err := c.Post(ctx, "/infra/links", nil, &link); err != nil {
				return err
			}
			fmt.Fprintln(p.out, c.Hub.Address+link.Path)
			return nil
		}),
	}
}
