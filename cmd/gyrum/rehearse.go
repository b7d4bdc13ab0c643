package main

import (
	"bytes"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/app/rehearse/watched"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

func newRehearseCmd(p *program) *cobra.Command {
	var sel selectionFlags
	var dryRun dryRunFlags
	cmd := &cobra.Command{
		Use:   "rehearse [-- COMMAND...]",
		Short: "Try a plan, a script or a rebuild on a temporary copy, or compare with a rebuild",
		Long: `rehearse makes a copy of this machine in memory and applies the plan there. It shows
which actions succeed, which services run afterwards, and what else would change. The
machine itself does not change, and its services keep running.

The copy has no network except for downloads. It starts the managed services that are running
on this machine, but no timers. Secrets are read as in an apply and discarded with the copy.
Docker does not run there, so Compose projects are skipped and listed.

Finally, it restarts those services in the copy and records which files they open. It lists
declared files that a service reads but that are not its inputs, with the line to add, and
files that neither a package nor the catalog provides. These do not change the exit code.

With a COMMAND after --, rehearse runs it in the copy instead of an apply, and lists the changed
files, packages, accounts, units and ports on standard error, also with -o json. Standard output
and the exit code are the command's. It gets standard input only if that is a file, and none of
your environment: use env NAME=VALUE COMMAND. The copy starts this machine's services, except
cron, container engines and those for hardware.
--save writes the changes as a role of this host, applies that to a second copy, and exits 2
if the copies differ or the command edits a part of a file. Lines appended to authorized_keys,
/etc/hosts and the like become line resources. Private files go to /etc/gyrum/secrets.

rehearse needs root and the package systemd-container.

Exit codes: as for apply, for what happened in the copy.`,
		Example: `  gyrum rehearse
  gyrum rehearse --only web
  gyrum rehearse -- sh -c "apt-get -y upgrade && systemctl --failed"
  gyrum rehearse --diff --save web -- ./setup.sh
  gyrum apply --rehearse`,
		Args: func(cmd *cobra.Command, args []string) error {
			if cmd.ArgsLenAtDash() == 0 {
				return nil
			}
			return noArgs(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := dryRun.validate(cmd, args); err != nil {
				return err
			} else if len(args) > 0 {
				return p.dryRun(cmd, args, dryRun)
			}
			e, err := p.openHost(cmd, p.config())
			if err != nil {
				return err
			}
			defer e.Close()
			out := p.newPrinter(cmd.Context(), &applyFlags{})
			defer out.bar.Close()
			return change.RehearseAndWatch(cmd.Context(), e, p.config(), sel.Selection, out, p.adoptCommandFor(cmd))
		},
	}
	p.addSelection(cmd, &sel.Selection)
	dryRun.add(cmd)
	p.addFresh(cmd, &sel.Selection)
	return cmd
}

// untabbed writes spaces in place of tabs, which the terminal filter would show as an escape.
type untabbed struct{ io.Writer }

func (u untabbed) Write(text []byte) (int, error) {
	if _, err := u.Writer.Write(bytes.ReplaceAll(text, []byte("\t"), []byte("    "))); err != nil {
		return 0, err
	}
	return len(text), nil
}

func (p *program) printRehearsal(out io.Writer, r *rehearse.Result) {
	if r.Executed == nil {
		fmt.Fprintln(out, text.Clean(strings.TrimSpace(r.Messages)))
		return
	}
	if !p.flags.quiet {
		fmt.Fprintf(out, "Copied this machine in %s. The rehearsal changes only the copy.\n\n", text.Duration(r.Boot))
	}
	results := p.style().NewResultPrinter(r.Executed.Items)
	for _, it := range r.Executed.Items {
		if !p.flags.quiet || it.Result.Status != drift.Applied {
			fmt.Fprint(out, results.Item(it))
		}
	}
	fmt.Fprint(out, p.style().Verdict(r.Executed, r.After, text.Options{Quiet: !p.flags.verbose}))
	for _, unit := range slices.Sorted(maps.Keys(r.Logs)) {
		fmt.Fprintf(out, "\nthe log of %s in the copy:\n", text.Clean(unit))
		for _, line := range r.Logs[unit] {
			fmt.Fprintf(out, "      %s\n", text.FileLine(line))
		}
	}
	if len(r.Skipped) > 0 {
		fmt.Fprintf(out, "\nSkipped, because %s: %s\n", copyjob.NoDocker, text.Clean(strings.Join(r.Skipped, ", ")))
	}
	if len(r.NotStarted) > 0 {
		fmt.Fprintln(out, "\nThese units did not start in the copy:")
	}
	for _, line := range r.NotStarted {
		fmt.Fprintf(out, "  %s\n", text.Clean(line))
	}
	if p.flags.quiet {
		return
	}
	fmt.Fprintln(out, "\nNot tested: services that the catalog does not declare. The copy does not start them, so an apply can still break them.")
	fmt.Fprint(out, p.style().List("managed units that run", r.Running, p.flags.verbose))
	fmt.Fprint(out, p.style().List("open ports", r.Listening, p.flags.verbose))
	fmt.Fprint(out, p.style().List("more packages that change", r.MorePackages, p.flags.verbose))
	fmt.Fprint(out, p.style().List("more files that change", r.MoreFiles, p.flags.verbose))
	watched.Print(out, r.Reads, p.flags.verbose)
}
