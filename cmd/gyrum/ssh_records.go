package main

import (
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/journal"
)

func newSSHHistoryCmd(p *program, f *sshFlags) *cobra.Command {
	var verify, prune bool
	var selected historyFlags
	var limits pruneFlags
	cmd := &cobra.Command{
		Use:   "history [FILTER...] [RESOURCE...]",
		Short: "List the recorded applies and saved checks of each host",
		Long: `history prints a line for each run: what it changed, its time in UTC, and its ID for show and
undo on that host. -v lists all resources, who confirmed the run, its rollout, and the commit of
the catalog. RESOURCE is the id of a resource or an absolute path.

The days of --since are those of this machine. A first argument verify or prune stands for that flag.`,
		Example: `  gyrum ssh history web-1
  gyrum ssh history --since yesterday
  gyrum ssh history role:web /etc/nginx
  gyrum ssh history --verify
  gyrum ssh history prune role:web --days 400`,
		ValidArgsFunction: p.completeHosts,
		RunE: func(cmd *cobra.Command, filters []string) error {
			if len(filters) > 0 && (filters[0] == "verify" || filters[0] == "prune") { // as the local command takes it
				verify, prune, filters = verify || filters[0] == "verify", prune || filters[0] == "prune", filters[1:]
			}
			keep := forwarded(cmd, "days", "runs")
			resources := slices.DeleteFunc(slices.Clone(filters), func(arg string) bool { return !local.IsResource(arg) })
			filters = slices.DeleteFunc(filters, local.IsResource)
			query, err := selected.query(cmd, resources)
			isSelective := len(resources) > 0 || !query.Since.IsZero()
			switch {
			case err != nil:
				return err
			case prune && verify || !prune && len(keep) > 0:
				return usage("--days and --runs need --prune, which cannot be combined with --verify")
			case (prune || verify) && isSelective:
				return usage("--prune and --verify cover the whole journal, so they take neither --since nor a resource")
			case verify:
				return f.read(cmd, p, filters, "verify")
			case !prune:
				args := append(forwarded(cmd, "limit"), resources...)
				if !query.Since.IsZero() { // the hosts may be in other time zones
					args = append(args, "--since="+query.Since.Format(time.RFC3339))
				}
				return f.read(cmd, p, filters, args...)
			}
			if err := limits.check(); err != nil {
				return err
			}
			return f.read(cmd, p, []string{filter.Exact(strings.Join(filters, " "))}, append([]string{"prune"}, keep...)...)
		},
	}
	selected.add(cmd)
	cmd.Flags().BoolVar(&verify, "verify", false, "verify the journal's hash chain instead")
	cmd.Flags().BoolVar(&prune, "prune", false, "remove old runs instead, as --days or --runs selects them")
	limits.add(cmd)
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
			if i := slices.IndexFunc(args, isRunOrItem); i >= 0 && !cmd.Flags().Changed("run") { // as the local command takes it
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

// isRun reports whether an argument is last, or a run's ID as the history prints it. Unlike a host's name, that has capital letters.
func isRun(arg string) bool {
	hasCapitals := arg != strings.ToLower(arg)
	isPrefix := len(arg) >= text.ShortID && hasCapitals && runIDPattern().MatchString(arg)
	return arg == "last" || journal.IsID(arg) || isPrefix
}

func isRunOrItem(arg string) bool { return isRun(arg) || strings.Contains(arg, "#") }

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
