package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
)

// program is one run of the program, with its streams and the common flags.
type program struct {
	in     *os.File
	out    *output
	err    *output
	getenv func(string) string
	flags  commonFlags
	caller caller
	// onStep, unless nil, is told each step of a long command.
	onStep func(string)
	// reachesTerminal is set if a controller prints the output at a terminal.
	reachesTerminal bool
	// decrypted has the secrets that a controller has sent, and unconfirmed is as for engine.Config.
	decrypted   map[string][]byte
	unconfirmed bool
	// ownRole is the role for the timer of check_schedule, or "".
	ownRole string
	// release is the codename for which a rehearsal renders the catalog, or "".
	release string
	// notTheHost is the name of this machine if --host names a record that is reached over SSH.
	notTheHost string

	// callerEnv is the environment that root's gyrum ignores. Only the user's Ansible, ssh and git get it.
	callerEnv []string
}

// run executes a command line and returns the exit code.
func (p *program) run(ctx context.Context, args []string) int {
	root := newRootFor(p, args)
	root.SetArgs(args)
	root.SetIn(p.in)
	root.SetErr(p.err)
	if cmd, _, err := root.Find(args); err == nil {
		cmd.Flags().VisitAll(allowDays)
		allowSynonyms(cmd.Flags())
	}
	cmd, err := root.ExecuteContextC(ctx)
	code := p.report(err)
	if code == drift.ExitUsage || code == drift.ExitError {
		p.suggestSSH(cmd)
	}
	if code == drift.ExitUsage {
		if cmd.Name() == "help" {
			cmd = cmd.Parent()
		}
		fmt.Fprint(p.err, p.caller.usageHint(cmd.CommandPath()))
	}
	if err := p.out.failed(); err != nil {
		fmt.Fprintf(p.err, "gyrum: standard output could not be written: %s\n", err)
		if code == drift.ExitOK || code == drift.ExitDrift {
			code = drift.ExitError // these two codes would mean that there was no error
		}
	}
	return code
}

// report prints the error of a command, and returns its exit code.
func (p *program) report(err error) int {
	code, message := exit.Split(err)
	if errors.Is(message, catalog.ErrNoCatalog) {
		message = fmt.Errorf("%w; name one with --catalog", message)
	}
	if message != nil {
		p.tell("%s", message)
	}
	return code
}

// newRootCmd returns the root with all commands.
func newRootCmd(p *program) *cobra.Command { return newRootWith(p, "") }

// newRootFor returns the root with the commands that a command line needs.
func newRootFor(p *program, args []string) *cobra.Command {
	if len(args) > 0 && isEnoughAlone(args[0]) {
		return newRootWith(p, args[0])
	}
	return newRootCmd(p)
}

// newRootWith returns the root with one of its commands, or with all of them if the name is empty.
func newRootWith(p *program, only string) *cobra.Command {
	root := &cobra.Command{
		Use:   "gyrum",
		Short: "Keep Linux hosts in the state that a catalog declares",
		Long: `gyrum keeps Linux hosts in the state that a catalog of YAML files declares.

Start in an empty directory, with a host that you can log in to as root or with sudo:
  gyrum ssh adopt admin@web-1   writes roles for its packages, configuration, units and users
  gyrum lint                    finds errors in the catalog; run it after every edit
  gyrum ssh check               shows how the hosts differ from the catalog; changes nothing
  gyrum ssh apply               shows the same plan and executes it after you confirm it

To manage this machine instead, use gyrum init, gyrum check and sudo gyrum apply.

"gyrum explain" describes resource types, fields, rules and reason codes. The manual is in
/usr/share/doc/gyrum/docs (under PREFIX after make install), and in docs/ of an archive or a clone.

Exit codes: 0 in sync or converged, 1 error, 2 drift, a problem, not converged or not fully undone,
3 plan refused or not confirmed, 4 another apply is running, 64 usage error.`,
		SilenceErrors: true,
		SilenceUsage:  true,
		Args:          unknownCommand,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if known, err := status.Read(local.FS(), p.flags.stateDir); err == nil && known != nil {
				return p.showStatus(cmd, known, false)
			}
			cmd.SetOut(p.err)
			if err := cmd.Help(); err != nil {
				return err
			}
			return exit.With(drift.ExitUsage, errors.New("name a command"))
		},
	}
	addVersionFlag(root)
	root.SetFlagErrorFunc(flagError)
	root.PersistentPreRunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := refuseEmpty(cmd, args); err != nil {
			return err
		}
		if forShell(cmd) {
			p.out.filter.Tabs = true
			os.Stderr, _ = os.OpenFile(os.DevNull, os.O_WRONLY, 0) // cobra prints arguments there as they are; shells show none of it
		}
		if p.flags.stateDir, err = filepath.Abs(p.flags.stateDir); err != nil {
			return err
		}
		p.flags.catalogGiven, p.flags.stateDirGiven = cmd.Flags().Changed("catalog"), cmd.Flags().Changed("state-dir")
		top := cmd
		for top.GroupID == "" && top.HasParent() {
			top = top.Parent()
		}
		if top == root || top.GroupID == thisMachine || top.GroupID == unattended {
			p.findHost(cmd)
		}
		err = p.noteOtherRecord(cmd)
		if err != nil {
			return err
		}
		return p.checkModules(top.Name())
	}
	root.SetOut(p.out)
	root.SetHelpFunc(printHelp)
	root.SetHelpCommand(newHelpCmd())
	root.CompletionOptions.SetDefaultShellCompDirective(cobra.ShellCompDirectiveNoFileComp)
	p.flags.add(root, p.getenv)
	completeFlag(root, "host", p.completeHosts)
	completeFlag(root, "output", cobra.FixedCompletions(p.flags.format.of, cobra.ShellCompDirectiveNoFileComp))
	addCommands(root, p, only)
	if only == "" {
		addCompletion(root)
	} else {
		root.CompletionOptions.DisableDefaultCmd = true
	}
	return root
}

// say writes a message to standard error, unless -q is given.
func (p *program) say(format string, args ...any) {
	if !p.flags.quiet {
		p.tell(format, args...)
	}
}

// tell writes a message to standard error.
func (p *program) tell(format string, args ...any) {
	fmt.Fprintln(p.err, p.err.wrapped(p.caller.messagePrefix()+fmt.Sprintf(format, args...)))
}
