package main

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/exit"
	"gyrum.ai/cmd/gyrum/internal/fresh"
	"gyrum.ai/cmd/gyrum/internal/text"
	"gyrum.ai/engine"
	"gyrum.ai/plugins"
)

const freshHelp = `

With --fresh, rehearse shows whether the catalog rebuilds the host. It boots a minimal system
of the host's release, applies, applies again expecting no change, reboots, checks, and runs
the health probes. A service that ran before the reboot and not after it is a failure. So is a
custom service that does not stay up for 10 seconds, and a timer, socket or cron job whose
program, interpreter or user is missing. Jobs are not run.
The system is built with mmdebstrap and cached for a week, unless --base supplies one.
For another machine's record, missing secrets get stand-ins. The report lists them, and what
a container cannot show. Anything else that is skipped, ignored or failing makes it exit 2.

--compare then lists what this machine has and the rebuilt one lacks: configuration, packages,
accounts, units, ports, firewall rules, databases and data directories. It exits 2 for any
difference that accepted_differences in the host record lacks, and 1 if a query fails.
It also names the missing files that the running services open while they start.`

// freshFlags are the flags of rehearse and ssh rehearse for a fresh system.
type freshFlags struct {
	fresh, compare bool
	base           string
}

func (f *freshFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.fresh, "fresh", false, "rebuild the host on a minimal system instead of a copy, and reboot that")
	cmd.Flags().StringVar(&f.base, "base", "", "with --fresh, start from this `DIR|TARBALL` with a root file system, on the machine that rehearses")
	cmd.Flags().BoolVar(&f.compare, "compare", false, "list what the live host has and the rebuilt one lacks; implies --fresh")
	cmd.PreRunE = func(cmd *cobra.Command, _ []string) error {
		if f.compare {
			_ = cmd.Flags().Set("fresh", "true") // it is a valid value
		}
		if f.fresh && (cmd.Flags().Changed("diff") || cmd.Flags().Changed("save")) {
			return usage("--diff and --save need a COMMAND, which --fresh does not take")
		}
		if cmd.Flags().Changed("base") && (!f.fresh || f.base == "") {
			return usage("--base needs --fresh, and a directory or a tarball")
		}
		return nil
	}
}

// arguments returns the flags for the command on a host.
func (f *freshFlags) arguments() (args []string) {
	if f.fresh {
		args = append(args, "--fresh")
	}
	if f.compare {
		args = append(args, "--compare")
	}
	if f.base != "" {
		args = append(args, "--base="+f.base)
	}
	return args
}

// addFresh adds --fresh to rehearse. Call it after RunE is set.
func (p *program) addFresh(cmd *cobra.Command, sel *change.Selection) {
	f, onCopy := new(freshFlags), cmd.RunE
	f.add(cmd)
	cmd.Long += freshHelp
	cmd.Example += "\n  gyrum rehearse --fresh --host web-1"
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !f.fresh {
			return onCopy(cmd, args)
		} else if len(args) > 0 {
			return usage("--fresh takes no COMMAND")
		}
		report, err := p.rehearseFresh(cmd, fresh.Options{Selection: *sel, Base: f.base}, f.compare)
		if err != nil {
			return err
		}
		p.print(report, func() { report.Print(p.out, p.style(), text.Options{Quiet: p.flags.quiet, Verbose: p.flags.verbose}) })
		return exit.For(report)
	}
}

// rehearseFresh completes the options and runs the rehearsal.
func (p *program) rehearseFresh(cmd *cobra.Command, o fresh.Options, compare bool) (report *fresh.Report, err error) {
	o.Config = p.config()
	if o.Engine, err = p.openAnyHost(cmd, o.Config); err != nil {
		return nil, err
	}
	defer o.Engine.Close()
	own, _ := engine.HostName(p.flags.catalog, p.state().Host(p.flags.catalog)) // a machine without a name has no record
	out := p.newPrinter(cmd.Context(), &applyFlags{})
	defer out.bar.Close()
	o.Live, o.Working = p.served != nil || own == o.Engine.Target().Host, out.Working
	if compare {
		return fresh.Compare(cmd.Context(), o, p.adoptCommandFor(cmd))
	}
	return fresh.Run(cmd.Context(), o)
}

// adoptCommandFor returns the command that adopts more of the host that a rehearsal is for.
func (p *program) adoptCommandFor(cmd *cobra.Command) string {
	if p.served != nil {
		return "gyrum ssh adopt " + p.flags.host
	}
	return strings.Join(append([]string{"gyrum adopt"}, quotedFlags(cmd)...), " ")
}

// quotedFlags returns the flags by which the user chose the catalog and the host.
func quotedFlags(cmd *cobra.Command) []string {
	flags := forwarded(cmd, "catalog", "host")
	for i, flag := range flags {
		flags[i] = text.ShellQuote(flag)
	}
	return flags
}

func serveFreshExamination(ctx context.Context, p *program, _ []string) error {
	return fresh.Examine(ctx, plugins.Modules(), p.in, p.out.f)
}
