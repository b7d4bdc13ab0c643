package main

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"gyrum.ai/app/ssh/controller"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
)

// usage returns an error for a wrong command line. It ends the program with exit code 64.
func usage(format string, args ...any) error {
	return exit.Usage(format, args...)
}

// parentCommand returns cmd with subcommands. Without one of them, cmd is an error.
func parentCommand(cmd *cobra.Command, members ...*cobra.Command) *cobra.Command {
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return usage("%s needs one of: %s", cmd.CommandPath(), strings.Join(commandNames(cmd), ", "))
		}
		return unknownCommand(cmd, args)
	}
	cmd.RunE = func(*cobra.Command, []string) error { return nil }
	cmd.AddCommand(members...)
	return cmd
}

// noArgs returns an error if there are arguments.
func noArgs(cmd *cobra.Command, args []string) error {
	if len(args) > 0 {
		return usage("%s takes no arguments, but got %q", cmd.CommandPath(), args[0])
	}
	return nil
}

// countArgs returns a check that there are from least to most arguments. complaint follows the command's name in the error.
func countArgs(least, most int, complaint string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return usage("%s %s", cmd.CommandPath(), complaint)
		}
		return nil
	}
}

// oneArg returns a check that there is exactly one argument. what describes the argument.
func oneArg(what string) cobra.PositionalArgs { return countArgs(1, 1, "needs "+what) }

// optionalArg returns a check that there is no more than one argument. what describes the argument.
func optionalArg(what string) cobra.PositionalArgs { return countArgs(0, 1, "takes one "+what) }

// usualNames has the commands for the words that other tools use.
var usualNames = map[string]string{"plan": "check", "diff": "check", "rollback": "undo", "import": "adopt", "deploy": "apply"}

// unknownCommand returns an error for the first argument, which is not a subcommand of cmd.
func unknownCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	names := commandNames(cmd)
	instead := didYouMean(args[0], names, "")
	if usual := usualNames[args[0]]; slices.Contains(names, usual) {
		instead = "; did you mean " + usual + "?"
		if !cmd.HasParent() {
			instead = "; did you mean ssh " + usual + ", or " + usual + " for this machine?"
		}
	}
	if instead == "" && cmd.HasParent() && len(names) > 0 { // gyrum itself has too many commands to list
		instead = "; it has " + strings.Join(names, ", ")
	}
	return usage("%s has no command %q%s", cmd.CommandPath(), args[0], instead)
}

func commandNames(cmd *cobra.Command) []string {
	var names []string
	for _, c := range cmd.Commands() {
		if c.IsAvailableCommand() {
			names = append(names, c.Name())
		}
	}
	return names
}

// orOneOf returns what didYouMean does, or a list of all candidates if none of them is similar.
func orOneOf(name string, candidates []string) string {
	if near := didYouMean(name, candidates, ""); near != "" || len(candidates) == 0 {
		return near
	}
	return "; there are " + strings.Join(candidates, ", ")
}

var didYouMean = text.DidYouMean

// flagError returns a message in plain words for an error that pflag found in a flag.
func flagError(cmd *cobra.Command, err error) error {
	if errors.Is(err, pflag.ErrHelp) {
		return err
	}
	if unknown, is := errors.AsType[*pflag.NotExistError](err); is {
		name := unknown.GetSpecifiedName()
		if word := unknown.GetSpecifiedShortnames(); strings.ContainsAny(word, ":.") {
			return usage("%s has no flag -%s; write -- before a filter that begins with a hyphen",
				cmd.CommandPath(), name)
		} else if word != "" {
			return usage("%s has no flag -%s", cmd.CommandPath(), name)
		}
		var known []string
		cmd.Flags().VisitAll(func(f *pflag.Flag) {
			if !f.Hidden {
				known = append(known, f.Name)
			}
		})
		return usage("%s has no flag --%s%s", cmd.CommandPath(), name, didYouMean(name, known, "--"))
	}
	if novalue, is := errors.AsType[*pflag.ValueRequiredError](err); is {
		return usage("--%s needs a value", novalue.GetFlag().Name)
	}
	if invalid, is := errors.AsType[*pflag.InvalidValueError](err); is {
		instead := invalid.Unwrap().Error()
		switch invalid.GetFlag().Value.Type() {
		case "int":
			instead = "write an integer"
		case "bool":
			instead = "write true or false, or the flag alone"
		}
		return usage("--%s %s: %s", invalid.GetFlag().Name, cmp.Or(invalid.GetValue(), `""`), instead)
	}
	return exit.With(drift.ExitUsage, err)
}

// refuseEmpty returns an error if a flag or an argument is empty. Most often this is a variable in a script that was never set.
// Using the default instead could check or change the wrong host.
func refuseEmpty(cmd *cobra.Command, args []string) error {
	if forShell(cmd) {
		return nil // a shell asks for completions of an empty word
	}
	var empty *pflag.Flag
	cmd.Flags().Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		if list, ok := f.Value.(pflag.SliceValue); ok {
			values = list.GetSlice()
		}
		if empty == nil && slices.Contains(values, "") {
			empty = f
		}
	})
	if empty != nil {
		what, _ := pflag.UnquoteUsage(empty)
		return usage(`--%s "": the value is empty; write the %s, or leave the flag out`, empty.Name, what)
	}
	if _, is := cmd.Annotations[takesCommand]; is { // another program may need an empty argument
		args, _ = controller.CutCommand(args, cmd.ArgsLenAtDash())
	}
	if at := slices.Index(args, ""); at >= 0 {
		return usage(`%s: argument %d is ""; write a name there, or leave it out`, cmd.CommandPath(), at+1)
	}
	return nil
}

// forShell reports whether a shell reads the output of a command: completions, or the script that asks for them.
func forShell(cmd *cobra.Command) bool {
	return strings.HasPrefix(cmd.Name(), cobra.ShellCompRequestCmd) || cmd.HasParent() && cmd.Parent().Name() == "completion"
}

// addCompletion adds cobra's completion command, and makes it return an error for unknown arguments as all other commands do.
func addCompletion(root *cobra.Command) {
	root.InitDefaultCompletionCmd()
	cmd, _, _ := root.Find([]string{"completion"})
	parentCommand(cmd)
	for _, shell := range cmd.Commands() {
		shell.Args = noArgs
	}
}
