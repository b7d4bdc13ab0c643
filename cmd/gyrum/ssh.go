package main

import (
	"errors"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/term"
)

// sshFlags are the flags of all commands of gyrum ssh.
type sshFlags struct{ controller.Options }

func newSSHCmd(p *program) *cobra.Command {
	f := &sshFlags{}
	cmd := &cobra.Command{
		Use:   "ssh",
		Short: "Adopt, check, apply, undo, patch and rehearse on hosts over SSH",
		Long: `ssh runs gyrum on the hosts of a catalog through your own ssh. The destination is the
field ssh of the host record, or else the host's name. Log in as root or as a user with sudo.
Except for run, the first contact uploads the program; gyrum ssh remove deletes it.

Without a filter, every command but run uses all hosts. Several whole names select each of those hosts.
Otherwise a host must match every filter:

  web                    the name contains this; for commands that change hosts, the whole name
  host:web-* role:web    a name, or a role
  label.site=fra         a label of the host record
  package:nginx          the catalog declares this resource there
  state:drift            the check finds this state (check and apply only)
  differs:file:/etc/*    this resource differs (check and apply only)
  -- -role:db            not this

Exit codes are those of the local commands. An unreachable host is an error (1).`,
		Example: `  gyrum ssh adopt admin@web-1.example.org
  gyrum ssh check
  gyrum ssh apply role:web`,
	}
	f.add(cmd, p)
	return parentCommand(cmd, append(newSSHRelayCmds(p, f), newSSHCheckCmd(p, f), newSSHApplyCmd(p, f), newSSHUndoCmd(p, f), newSSHPatchCmd(p, f), newSSHAdoptCmd(p, f),
		newSSHCleanupCmd(p, f), newSSHConfirmCmd(p, f), newSSHPauseCmd(p, f), newSSHHistoryCmd(p, f), newSSHShowCmd(p, f), newSSHUntrackedCmd(p, f),
		newSSHJoinCmd(p, f), newSSHRunCmd(p, f))...)
}

func (f *sshFlags) add(cmd *cobra.Command, p *program) {
	flags := cmd.PersistentFlags()
	flags.StringVarP(&f.SSHConfig, "ssh-config", "F", "", "pass this configuration `FILE` to ssh")
	flags.StringVar(&f.Identity, "identity", p.getenv("GYRUM_IDENTITY"), "decrypt secrets with the age or SSH key in this `FILE`; by default "+
		"$GYRUM_IDENTITY, $GYRUM_KEY or ~/.ssh/id_ed25519")
	flags.StringVar(&f.PasswordFile, "sudo-password-file", "", "read the password for sudo from this `FILE` instead of asking; - is standard input")
	flags.StringVar(&f.ProgramDir, "program-dir", remote.DefaultProgramDir, "`DIRECTORY` on the hosts for the uploaded program")
	flags.IntVar(&f.Forks, "forks", 10, "work on up to `N` hosts at the same time")
	flags.DurationVar(&f.ConnectTimeout, "connect-timeout", 30*time.Second, "give up on a host that is silent for this `TIME`")
	flags.DurationVar(&f.Timeout, "timeout", 0, "give up on a host that has no result after this `TIME` (default 5m; 2h to change or rehearse)")
}

func (f *sshFlags) validate(stateDir string) error {
	if f.Forks < 1 {
		return usage("--forks %d: write a number from 1", f.Forks)
	}
	if f.ConnectTimeout < time.Second || f.Timeout < 0 {
		return usage("--connect-timeout %s, --timeout %s: write times from 1s", f.ConnectTimeout, f.Timeout)
	}
	if err := remote.CheckDir(f.ProgramDir); err != nil {
		return usage("--program-dir %w", err)
	}
	if err := remote.CheckDir(stateDir); err != nil {
		return usage("--state-dir %w", err)
	}
	for _, volatile := range []string{"/run/", "/var/run/", "/tmp/", "/var/tmp/", "/dev/"} {
		if strings.HasPrefix(path.Clean(f.ProgramDir)+"/", volatile) {
			return usage("--program-dir %s: an undo may need the program after a reboot; choose a persistent directory such as /opt/gyrum-ssh", f.ProgramDir)
		}
	}
	return nil
}

// control checks the flags and calls do with a controller.
func (f *sshFlags) control(cmd *cobra.Command, p *program, do func(*controller.Controller) error) (err error) {
	if err := errors.Join(f.validate(p.flags.stateDir), p.checkCallersCatalog(cmd)); err != nil {
		return err
	}
	o := f.Options
	o.Catalog, o.Host, o.StateDir, o.NoCache = p.flags.catalog, p.flags.host, p.flags.stateDir, p.flags.noCache
	o.Build, o.Env, o.Getenv = buildID(), p.callerEnv, p.getenv
	o.Flags = quoted(forwarded(cmd, reachingFlags...))
	o.Repeated = quoted(repeatedFlags(cmd))
	if o.Modules, err = p.store(); err != nil {
		return err
	}
	defer o.Modules.Close()
	console := controller.Console{In: p.in, Out: p.out, Err: p.err, Style: p.style(), Bar: p.progress(), Say: p.say, PrintJSON: p.json,
		JSON: p.flags.format.value == formatJSON, Quiet: p.flags.quiet, Verbose: p.flags.verbose, Rows: func() int { return term.Height(p.err.f) }}
	defer console.Bar.Close()
	console.Detail.Terminal = term.IsTerminal(p.out.f)
	if !console.JSON && term.IsTerminal(p.in) {
		console.Ask = p.confirmAt
		console.AskOrKeep = p.confirmOrKeep
	}
	return controller.Run(cmd.Context(), o, console, do)
}

// forwarded returns those of the named flags that the user has set, as arguments.
func forwarded(cmd *cobra.Command, names ...string) (args []string) {
	for _, name := range names {
		if cmd.Flags().Changed(name) {
			args = append(args, "--"+name+"="+cmd.Flags().Lookup(name).Value.String())
		}
	}
	return args
}

// reachingFlags are those without which no recommended command would reach the hosts.
var reachingFlags = []string{"catalog", "ssh-config", "identity", "program-dir", "state-dir"}

// repeatedFlags returns the user's flags that a recommended repeat keeps besides reachingFlags. A
// new plan needs a new consent, and the controller names the hosts and what is undone.
func repeatedFlags(cmd *cobra.Command) (args []string) {
	omitted := []string{"auto-confirm", "confirm-plan", "plan", "allow-rollback", "host", "rollout", "run"}
	cmd.Flags().Visit(func(flag *pflag.Flag) {
		if slices.Contains(omitted, flag.Name) || slices.Contains(reachingFlags, flag.Name) {
			return
		}

		values := []string{flag.Value.String()}
		if list, ok := flag.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		for _, value := range values {
			switch flag.NoOptDefVal {
			case "":
				args = append(args, "--"+flag.Name, value)
			case value:
				args = append(args, "--"+flag.Name)
			default:
				args = append(args, "--"+flag.Name+"="+value)
			}
		}
	})
	return args
}
