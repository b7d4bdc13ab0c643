package main

import (
	"path"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/controller"
	"gyrum.ai/cmd/gyrum/internal/fleetplan"
	"gyrum.ai/engine/journal"
)

func newSSHHistoryCmd(p *program, f *sshFlags) *cobra.Command {
	var verify bool
	var limit int
	cmd := &cobra.Command{
		Use:   "history [FILTER...]",
		Short: "List the recorded applies and saved checks of each host",
		Example: `  gyrum ssh history web-1
  gyrum ssh history --verify`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, filters []string) error {
			if err := checkLimit(limit); err != nil {
				return err
			}
			if len(filters) > 0 && filters[0] == "verify" { // as the local command takes it
				verify, filters = true, filters[1:]
			}
			if verify {
				return f.read(cmd, p, filters, "verify")
			}
			return f.read(cmd, p, filters, forwarded(cmd, "limit")...)
		},
	}
	cmd.Flags().IntVar(&limit, "limit", recentRuns, "list the newest `N` runs; 0 lists all")
	cmd.Flags().BoolVar(&verify, "verify", false, "verify the journal's hash chain instead")
	cmd.AddCommand(newSSHPruneCmd(p, f))
	return cmd
}

func newSSHPruneCmd(p *program, f *sshFlags) *cobra.Command {
	cmd := &cobra.Command{
		Use:               "prune [FILTER...]",
		Short:             "Remove old runs from each host's journal",
		Example:           "  gyrum ssh history prune role:web --days 400",
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, filters []string) error {
			return f.control(cmd, p, func(c *controller.Controller) error {
				return c.Relay("history", fleetplan.Exact(strings.Join(filters, " ")), change.Selection{}, append([]string{"prune"}, forwarded(cmd, "days", "runs")...)...)
			})
		},
	}
	new(pruneFlags).add(cmd)
	return cmd
}

func newSSHShowCmd(p *program, f *sshFlags) *cobra.Command {
	var run string
	cmd := &cobra.Command{
		Use:   "show [FILTER...]",
		Short: "Show each host's last run, another run, or one item",
		Example: `  gyrum ssh show web-1
  gyrum ssh show web-1 --run '01KBCD#file:/etc/motd'`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			if i := slices.IndexFunc(args, isRun); i >= 0 && !cmd.Flags().Changed("run") { // as the local command takes it
				run = args[i]
				args = slices.Delete(args, i, i+1)
			}
			if strings.HasPrefix(run, "-") {
				return usage("--run %s: write the id of a run, or last", run)
			}
			return f.read(cmd, p, args, run)
		},
	}
	cmd.Flags().StringVar(&run, "run", "last", "show this `RUN[#ITEM]`")
	return cmd
}

func isRun(arg string) bool { return arg == "last" || journal.IsID(arg) || strings.Contains(arg, "#") }

func newSSHUntrackedCmd(p *program, f *sshFlags) *cobra.Command {
	return &cobra.Command{
		Use:               "untracked DIR [FILTER...]",
		Short:             "List unmanaged files in a directory of each host",
		Long:              "untracked runs gyrum untracked on each host. DIR is an absolute path.",
		Example:           `  gyrum ssh untracked /etc/nginx role:web`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, args []string) error {
			filters := slices.DeleteFunc(slices.Clone(args), path.IsAbs)
			if len(args) != len(filters)+1 {
				return usage("name one directory by its absolute path, such as /etc/nginx")
			}
			return f.read(cmd, p, filters, args[slices.IndexFunc(args, path.IsAbs)])
		},
	}
}

// read runs the local command of the same name on the hosts.
func (f *sshFlags) read(cmd *cobra.Command, p *program, filters []string, args ...string) error {
	return f.control(cmd, p, func(c *controller.Controller) error {
		return c.Relay(cmd.Name(), strings.Join(filters, " "), change.Selection{}, args...)
	})
}
