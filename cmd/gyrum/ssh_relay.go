package main

import (
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ssh/controller"
)

// sshRelay is a command that runs once on each host and prints the hosts' output.
type sshRelay struct {
	name, short, long string
	// changes makes a bare word select exactly one host, and selects adds the flags that select resources.
	changes, selects bool
}

func newSSHRelayCmds(p *program, f *sshFlags) (all []*cobra.Command) {
	for _, r := range []sshRelay{{
		name: "status", short: "Show what the last apply or check found on each host",
		long: "status runs gyrum status on each host. It shows what the last apply, scheduled check or\n" +
			"gyrum ssh check --save recorded, and how long ago. It examines a host only if a rollout has\n" +
			"failed there, to see whether the host is well again. It says if that check used another commit\n" +
			"than your checkout has, or if the last run of a declared timer's job has failed.\n\n" +
			"Hosts check themselves if the catalog has check_schedule. That check also runs doctor, and\n" +
			"status shows its problems with their age. status exits with 1 if the check has failed, is\n" +
			"overdue or could not deliver an alert, and unless the catalog has fail_on_problems: false, also\n" +
			"for a finding of doctor or a failed job.",
	}, {
		name: "doctor", short: "Find out whether what is deployed on each host works",
		long: "doctor checks whether each host is healthy, and whether the login and sudo work. It reports\n\n" + doctorFindings,
	}, {
		name: "rehearse", short: "Try a plan, a script or a rebuild on a temporary copy, or compare with a rebuild",
		long:    "rehearse runs gyrum rehearse on each host, which needs the package systemd-container.\n--fresh also needs mmdebstrap there, or --base with an absolute path on the host.\n--release upgrades each copy to the next Debian release, and lists what needs a decision.",
		selects: true,
	}, {
		name: "remove", short: "Delete the uploaded programs and catalogs from each host",
		long: "remove deletes what gyrum ssh has uploaded, the timer of check_schedule, and the cache unless\ngyrum is installed there. The journal, the secrets and all " +
			"managed resources stay. It refuses\nwhile an apply runs or is awaiting confirmation.",
		changes: true,
	}} {
		all = append(all, r.command(p, f))
	}
	return all
}

func (r sshRelay) command(p *program, f *sshFlags) *cobra.Command {
	var sel selectionFlags
	cmd := &cobra.Command{Use: r.name + " [FILTER...]", Short: r.short, Long: r.long, Example: "  gyrum ssh " + r.name + " role:web",
		ValidArgsFunction: p.completeHosts}
	if r.selects {
		p.addSelection(cmd, &sel.Selection)
	}
	var onFresh freshFlags
	if r.name == "rehearse" {
		onFresh.add(cmd)
	}
	if r.name == "doctor" {
		cmd.Flags().Bool("backups", false, backupsUsage)
		cmd.Flags().Bool(runProbesFlag, false, runProbesUsage)
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		words := strings.Join(args, " ")
		if r.changes {
			words = filter.Exact(words)
		}
		f.Release = onFresh.release
		flags := append(onFresh.arguments(), forwarded(cmd, "diff", "backups")...)
		if r.name == "doctor" && p.runsProbes(cmd, true) {
			flags = append(flags, "--"+runProbesFlag)
		}
		return f.control(cmd, p, func(c *controller.Controller) error {
			return c.Relay(r.name, words, sel.Selection, flags...)
		})
	}
	if r.name == "rehearse" {
		addSSHDryRun(p, f, cmd)
	}
	return cmd
}
