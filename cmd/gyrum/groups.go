package main

import (
	"cmp"
	"slices"

	"github.com/spf13/cobra"
)

// The titles of the groups whose commands look for this machine's catalog and host record.
const (
	thisMachine = "On this machine"
	unattended  = "Let this machine run gyrum"
)

const rarelyNeeded = "Rarely needed"

// topCommand is a command of root. Building all of them with their flags takes longer than many commands run.
type topCommand struct {
	name  string
	build func(*program) *cobra.Command
}

type commandGroup struct {
	title    string
	commands []topCommand
}

// commandGroups returns the commands in the order of the help, which begins with those that are used most.
func commandGroups() []commandGroup {
	reading := func(build func(*program) *cobra.Command) func(*program) *cobra.Command {
		return func(p *program) *cobra.Command { return onlyReads(build(p)) }
	}
	return []commandGroup{
		{"Every day", []topCommand{
			{"ssh", newSSHCmd},
			{"lint", reading(newLintCmd)},
			{"hosts", reading(newHostsCmd)},
			{"explain", reading(newExplainCmd)},
			{"secret", newSecretCmd},
			{"role", newRoleCmd},
			{"pin", newPinCmd},
		}},
		{"Create and review a catalog", []topCommand{
			{"init", newInitCmd},
			{"adopt", newAdoptCmd},
			{"validate", reading(newValidateCmd)},
			{"render", reading(newRenderCmd)},
			{"diff-catalog", reading(newDiffCatalogCmd)},
		}},
		{thisMachine, []topCommand{
			{"check", newCheckCmd},
			{"apply", newApplyCmd},
			{"undo", newUndoCmd},
			{"status", reading(newStatusCmd)},
			{"rehearse", newRehearseCmd},
			{"patch", newPatchCmd},
			{"doctor", newDoctorCmd},
			{"cleanup", newCleanupCmd},
			{"pause", newPauseCmd},
			{"confirm", newConfirmCmd},
			{"untracked", reading(newUntrackedCmd)},
		}},
		{"This machine's journal", []topCommand{
			{"history", reading(newHistoryCmd)},
			{"show", reading(newShowCmd)},
			{"events", reading(newEventsCmd)},
		}},
		{unattended, []topCommand{
			{"bootstrap", newBootstrapCmd},
			{"agent", newAgentCmd},
			{"join", newJoinCmd},
		}},
		{"With a hub", []topCommand{
			{"fleet", newFleetCmd},
		}},
		{rarelyNeeded, []topCommand{
			{"test", newTestCmd},
			{"replay", newReplayCmd},
			{"tape", newTapeCmd},
			{"plugin", newPluginCmd},
			{"lock", newLockCmd},
			{"schema", newSchemaCmd},
			{"version", newVersionCmd},
			{"man", newManCmd},
		}},
	}
}

// isEnoughAlone reports whether a command line with this first argument needs no other command of root. man describes all of them.
func isEnoughAlone(first string) bool {
	return first != "man" && slices.ContainsFunc(commandGroups(), func(g commandGroup) bool {
		return slices.ContainsFunc(g.commands, func(c topCommand) bool { return c.name == first })
	})
}

// addCommands adds the command with a name to root, or all commands if the name is empty.
func addCommands(root *cobra.Command, p *program, only string) {
	for _, group := range commandGroups() {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title + ":"})
		for _, c := range group.commands {
			if only == "" || c.name == only {
				cmd := c.build(p)
				cmd.GroupID = group.title
				root.AddCommand(cmd)
			}
		}
	}
	root.SetHelpCommandGroupID(rarelyNeeded)
	root.SetCompletionCommandGroupID(rarelyNeeded)
}

// sortForHelp puts the commands of root in the order of their groups, and cobra's own after them.
// All other lists stay sorted by name.
func sortForHelp(root *cobra.Command) {
	var order []string
	for _, group := range commandGroups() {
		for _, c := range group.commands {
			order = append(order, c.name)
		}
	}
	order = append(order, "completion", "help")

	// Commands returns cobra's own slice.
	slices.SortStableFunc(root.Commands(), func(a, b *cobra.Command) int {
		return cmp.Compare(slices.Index(order, a.Name()), slices.Index(order, b.Name()))
	})
}
