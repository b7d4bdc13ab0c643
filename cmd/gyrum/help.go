package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"gyrum.ai/app/ui/reference"
)

// overview is the help of gyrum itself. It fits 24 lines of 80 columns.
const overview = `gyrum keeps Linux hosts in the state that a catalog of YAML files declares.

Change hosts:
  ssh adopt      Write roles from a server; start with this, in a new directory
  ssh check      Show how the hosts differ from the catalog
  ssh apply      Show the same plan, and execute it after you confirm it
  ssh undo       Undo the last change
  ssh patch      Install package updates
  ssh run        Run a command, without a plan or a record

Look:
  ssh status     Show what the last check found on each host
  ssh history    List what has changed on each host
  ssh rehearse   Try a plan or a rebuild on a temporary copy

Edit the catalog:
  lint           Find errors and likely problems; run it after every edit
  role           Add roles from the library, or update them
  secret         Encrypt secrets for the hosts that use them
  explain        Describe a resource type, a field or a message

Without ssh, these commands check or change this machine instead.
See also hosts, cleanup, doctor, pause, pin, init, bootstrap, plugin and fleet.
"gyrum help all" lists every command, and "gyrum help COMMAND" describes one.
`

// briefHelp is the help of a command whose full help is too long for daily use.
type briefHelp struct {
	summary string
	groups  []flagGroup
}

type flagGroup struct {
	title string
	names []string
}

var sshApplyHelp = briefHelp{
	summary: `apply checks the hosts, shows one plan and asks once. It changes one host first,
and starts no further host after a failure. A new login follows every change.`,
	groups: []flagGroup{
		{"Select", []string{"only", "skip", "ignore", "rerun"}},
		{"Review and confirm", []string{"diff", "show-private", "dry-run", "rehearse", "auto-confirm", "confirm-plan", "plan"}},
		{"Roll out", []string{"waves", "soak", "max-failures", "retry-failed", "allow-rollback"}},
		{"Undo automatically", []string{"undo-on", "confirm-within"}},
	},
}

// printHelp prints what --help shows for a command.
func printHelp(cmd *cobra.Command, _ []string) {
	switch cmd.CommandPath() {
	case "gyrum":
		fmt.Fprint(cmd.OutOrStdout(), overview)
	case "gyrum ssh apply":
		sshApplyHelp.print(cmd.OutOrStdout(), cmd)
	default:
		printFullHelp(cmd)
	}
}

// printFullHelp prints the help of a command with all its rules, subcommands and flags.
func printFullHelp(cmd *cobra.Command) {
	if !cmd.HasParent() {
		sortForHelp(cmd)
	}
	reference.PrintHelp(cmd, nil)
}

func (h briefHelp) print(w io.Writer, cmd *cobra.Command) {
	var groups []reference.FlagGroup
	for _, group := range h.groups {
		flags := pflag.NewFlagSet(group.title, pflag.ContinueOnError)
		flags.SortFlags = false
		for _, name := range group.names {
			flags.AddFlag(cmd.Flags().Lookup(name))
		}
		groups = append(groups, reference.FlagGroup{Title: group.title, Flags: flags})
	}

	fmt.Fprint(w, reference.Help(cmd, h.summary, groups))
	fmt.Fprintf(w, "\n\"gyrum help all %s\" has the rules, the exit codes and every flag.\n", strings.TrimPrefix(cmd.CommandPath(), "gyrum "))
}

// newHelpCmd returns the help command. It replaces cobra's own, which ends with exit code 0 for unknown commands.
func newHelpCmd() *cobra.Command {
	return &cobra.Command{
		Use:               "help [all] [COMMAND]",
		Short:             "Show how to use a command",
		Long:              "help prints the same as --help of the command. With all, it leaves nothing out.",
		Example:           "  gyrum help all\n  gyrum help ssh check\n  gyrum help all ssh apply",
		ValidArgsFunction: completeCommands,
		RunE: func(cmd *cobra.Command, args []string) error {
			path, isFull := cutAll(args)
			found, rest, _ := cmd.Root().Find(path)
			if len(rest) > 0 {
				return unknownCommand(found, rest)
			}
			found.InitDefaultHelpFlag()
			if isFull {
				printFullHelp(found)
				return nil
			}
			return found.Help()
		},
	}
}

// cutAll returns the arguments of help without a leading "all".
func cutAll(args []string) (path []string, found bool) {
	if len(args) > 0 && args[0] == "all" {
		return args[1:], true
	}
	return args, false
}

func completeCommands(cmd *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	path, _ := cutAll(args)
	found, rest, _ := cmd.Root().Find(path)
	if len(rest) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var out []string
	if len(args) == 0 {
		out = append(out, "all\tList every command")
	}
	for _, c := range found.Commands() {
		if c.IsAvailableCommand() {
			out = append(out, c.Name()+"\t"+c.Short)
		}
	}
	return out, cobra.ShellCompDirectiveNoFileComp
}
