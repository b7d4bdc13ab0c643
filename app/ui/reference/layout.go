package reference

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// FlagGroup is a list of flags in a help.
type FlagGroup struct {
	Title string
	Flags *pflag.FlagSet
}

// PrintHelp prints the whole help of a command. It can be cobra's help function.
func PrintHelp(cmd *cobra.Command, _ []string) {
	groups := []FlagGroup{{"Flags", cmd.LocalFlags()}, {"Global flags", cmd.InheritedFlags()}}
	fmt.Fprint(cmd.OutOrStdout(), Help(cmd, cmp.Or(cmd.Long, cmd.Short), groups))
}

// Help lays out the help of a command for Width columns, with a description and some of its flags.
func Help(cmd *cobra.Command, description string, groups []FlagGroup) string {
	var usage []string
	if cmd.Runnable() {
		usage = append(usage, fill("  ", "      ", "", strings.Fields(cmd.UseLine())))
	}
	if cmd.HasAvailableSubCommands() {
		usage = append(usage, "  "+cmd.CommandPath()+" [command]\n")
	}

	sections := []string{"Usage:\n" + strings.Join(usage, "")}
	if cmd.Example != "" {
		sections = append(sections, "Examples:\n"+wrapExamples(cmd.Example))
	}
	sections = append(sections, wrapDescription(description))
	sections = append(sections, commandLists(cmd)...)

	for _, group := range groups {
		if group.Flags.HasAvailableFlags() {
			group.Flags.VisitAll(hideSwitchValues)
			sections = append(sections, group.Title+":\n"+group.Flags.FlagUsagesWrapped(Width))
		}
	}
	if cmd.HasAvailableSubCommands() {
		sections = append(sections, fmt.Sprintf("\"%s COMMAND --help\" describes a command.\n", cmd.CommandPath()))
	}
	return strings.Join(sections, "\n")
}

// commandLists returns a section for each group of subcommands, and one for those without a group.
func commandLists(cmd *cobra.Command) (sections []string) {
	entries := map[string]string{}
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() || sub.Name() == "help" {
			name := fmt.Sprintf("  %-*s ", sub.NamePadding(), sub.Name())
			entries[sub.GroupID] += fill(name, blank(name), "", strings.Fields(sub.Short))
		}
	}

	for _, group := range cmd.Groups() {
		sections = append(sections, group.Title+"\n"+entries[group.ID])
	}
	if entries[""] != "" {
		sections = append(sections, "Commands:\n"+entries[""])
	}
	return sections
}

// hideSwitchValues keeps pflag from printing "[=true|false]" after a flag, which it does for each
// value with the method IsBoolFlag.
func hideSwitchValues(flag *pflag.Flag) {
	if flag.Value.Type() == "bool" {
		flag.Value = struct{ pflag.Value }{flag.Value}
	}
}
