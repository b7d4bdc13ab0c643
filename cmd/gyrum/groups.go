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

// addCommands adds all commands to root. The help lists them in this order, which begins with those that are used most.
func addCommands(root *cobra.Command, p *program) {
	var order []*cobra.Command
	addGroup := func(title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
		for _, c := range commands {
			c.GroupID = title
		}
		root.AddCommand(commands...)
		order = append(order, commands...)
	}
	addGroup("Every day",
		newSSHCmd(p), onlyReads(newLintCmd(p)), onlyReads(newExplainCmd(p)), newSecretCmd(p), newRoleCmd(p), newPinCmd(p))
	addGroup("Create and review a catalog",
		newInitCmd(p), newAdoptCmd(p), onlyReads(newValidateCmd(p)), onlyReads(newRenderCmd(p)), onlyReads(newDiffCatalogCmd(p)))
	addGroup(thisMachine,
		newCheckCmd(p), newApplyCmd(p), newUndoCmd(p), onlyReads(newStatusCmd(p)), newRehearseCmd(p), newPatchCmd(p), newDoctorCmd(p),
		newCleanupCmd(p), newPauseCmd(p), newConfirmCmd(p), onlyReads(newUntrackedCmd(p)))
	addGroup("This machine's journal",
		onlyReads(newHistoryCmd(p)), onlyReads(newShowCmd(p)), onlyReads(newEventsCmd(p)))
	addGroup(unattended,
		newBootstrapCmd(p), newAgentCmd(p), newJoinCmd(p))
	addGroup("With a hub",
		newFleetCmd(p))
	addGroup(rarelyNeeded,
		newTestCmd(p), newReplayCmd(p), newTapeCmd(p), newPluginCmd(p), newLockCmd(p), newSchemaCmd(p), newVersionCmd(p), newManCmd(p))
	root.SetHelpCommandGroupID(rarelyNeeded)
	root.SetCompletionCommandGroupID(rarelyNeeded)
	listInOrder(root, order)
}

// listInOrder makes the help of root list its commands in an order, and cobra's own after them. All other lists stay sorted by name.
func listInOrder(root *cobra.Command, order []*cobra.Command) {
	rank := func(c *cobra.Command) int {
		if at := slices.Index(order, c); at >= 0 {
			return at
		}
		return len(order)
	}
	printUsage := root.UsageFunc()
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		// Commands returns the slice that cobra prints.
		slices.SortStableFunc(root.Commands(), func(a, b *cobra.Command) int { return cmp.Compare(rank(a), rank(b)) })
		return printUsage(cmd)
	})
}
