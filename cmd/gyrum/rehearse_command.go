package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"gyrum.ai/app/adopt/ansiblerun"
	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/dryrun"
	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// dryRunFlags are the flags of rehearse and ssh rehearse for a COMMAND.
type dryRunFlags struct {
	diff bool
	save string
}

func (f *dryRunFlags) add(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&f.diff, "diff", false, "with a COMMAND or --release, show the changed lines of files, without secrets")
	cmd.Flags().StringVar(&f.save, "save", "", "write the changes of a COMMAND as the new `ROLE`, and verify it in another copy")
}

func (f *dryRunFlags) validate(cmd *cobra.Command, argv []string) error {
	switch saves := cmd.Flags().Changed("save"); {
	case len(argv) > 0 && cmd.Flags().Changed("release"):
		return usage("--release takes no COMMAND")
	case len(argv) == 0 && (f.diff || saves) && !cmd.Flags().Changed("release"):
		return usage("--diff and --save need a COMMAND after --")
	case saves && (discover.RoleName(f.save) != f.save || f.save == catalog.BaseRole):
		return usage("--save %q: name a new role with lower-case letters, digits and hyphens", f.save)
	}
	return nil
}

// warnOfPipe prints a warning if the command has missed input. It is called afterwards, when the writer has had time.
func (p *program) warnOfPipe() {
	if term.HasPipedInput(p.in) {
		fmt.Fprintln(p.err, "gyrum: warning: the command did not get the input from the pipe; save it in a file, and redirect that with <FILE")
	}
}

// dryRun runs a command in a copy of this machine, reports its changes, and returns its exit code as an error.
func (p *program) dryRun(cmd *cobra.Command, argv []string, f dryRunFlags) (err error) {
	var host string
	if f.save != "" {
		if host, err = p.hostName(); err != nil {
			return err
		} else if !catalog.IsHostName(host) {
			return usage("%q is not a valid name for a host record; choose one with --host", host)
		} else if p.hasRole(f.save) {
			return usage("--save %s: the catalog has this role; choose another name", f.save)
		}
	}
	c := dryrun.Command{Argv: argv, Stdout: untabbed{p.out}, Stderr: untabbed{p.err}, Diff: f.diff, All: p.flags.verbose, Catalog: p.flags.catalog}
	if !term.IsTerminal(p.out.f) {
		c.Stdout = unfiltered{p.out}
	}
	if c.Input, err = p.caller.commandInput(p.in); err != nil {
		return err
	}
	run, err := dryrun.Rehearse(cmd.Context(), c)
	if err != nil {
		return err
	}
	p.warnOfPipe()
	asJSON, result := p.flags.format.value == formatJSON, struct {
		*dryrun.DryRun
		Saved *migrated `json:"saved,omitempty"`
	}{DryRun: run}
	if asJSON {
		defer func() { err = cmp.Or(json.NewEncoder(p.err).Encode(result), err) }()
	} else if !p.flags.quiet {
		for _, line := range run.Lines() {
			fmt.Fprintln(p.err, text.Clean(line))
		}
	}
	if run.Exit != 0 && f.save != "" {
		return exit.With(run.Exit, fmt.Errorf("the role %s was not written, because the command failed", f.save))
	} else if f.save == "" {
		return exit.For(run)
	}
	target := p.adoptionTarget(cmd, host)
	m, err := ansiblerun.SaveCommand(cmd.Context(), run, f.save, host, target.DeclaredRoles(), p.err)
	if err != nil {
		return fmt.Errorf("the catalog is unchanged: %w", err)
	}
	written, err := target.WriteMigration(m)
	if written == nil {
		return err
	}
	if result.Saved = (&migrated{written.Written, written.Secrets, m}); !asJSON {
		printMigration(p.err, "the command and the new role", written, m)
	}
	if err == nil && !m.Equivalent {
		return exit.With(drift.ExitDrift, nil)
	}
	return err
}

// unfiltered passes on a command's own bytes. It keeps the first error, as its output does.
type unfiltered struct{ *output }

func (u unfiltered) Write(b []byte) (int, error) {
	if u.err == nil {
		_, u.err = u.f.Write(b)
	}
	return len(b), nil
}

// hasRole reports whether the catalog has a role with this name.
func (p *program) hasRole(role string) bool {
	return slices.ContainsFunc([]string{"", ".yaml", ".yml", ".cue"}, func(ext string) bool {
		_, err := os.Lstat(p.flags.catalog + "/host-roles/" + role + ext)
		return err == nil
	})
}

// addSSHDryRun lets ssh rehearse take a COMMAND. Call it after RunE is set.
func addSSHDryRun(p *program, ssh *sshFlags, cmd *cobra.Command) {
	f, applies := new(dryRunFlags), cmd.RunE
	f.add(cmd)
	cmd.Use += " [-- COMMAND...]"
	cmd.Long += "\n\nA COMMAND runs in each host's copy. To send a script, redirect its file to standard input.\nEach line of output starts with the host's name, and control characters are escaped.\n--save needs a single host, and writes into your catalog. It stores secrets as ssh adopt does."
	cmd.Example += "\n  gyrum ssh rehearse web-1 --diff -- sh <setup.sh"
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		d := controller.DryRun{Role: f.save, Flags: forwarded(cmd, "diff", "save")}
		d.Filters, d.Argv = controller.CutCommand(args, cmd.ArgsLenAtDash())
		if err := f.validate(cmd, d.Argv); err != nil {
			return err
		} else if len(d.Argv) == 0 {
			return applies(cmd, args)
		}
		if cmd.Flags().Changed("fresh") {
			return usage("--fresh takes no COMMAND")
		}
		if ssh.PasswordFile != "-" {
			if d.Input, err = p.caller.commandInput(p.in); err != nil {
				return err
			}
			defer p.warnOfPipe()
		}
		return ssh.control(cmd, p, d.Run)
	}
}
