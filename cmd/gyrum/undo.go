package main

import (
	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
)

// objectionsHelp is the paragraph on --allow-rollback in the help of undo and ssh undo.
const objectionsHelp = `Services test the restored files first. An undo needs a yes at the terminal if it would discard
later work or a manual edit, downgrade a working container with data, or restore a password that its
account no longer has. So does the undo of the last change if a service has failed with the files
before it. --allow-rollback overrules these objections and the tests.

An undo that cannot restore a file, or leaves a service down, undoes the rest and exits 2.`

const overrulesUsage = "go on although gyrum objects to the undo, as for a manual edit, or a service's test fails"

func newUndoCmd(p *program) *cobra.Command {
	a := newApplyFlags(change.Undo)
	cmd := &cobra.Command{
		Use:   "undo RUN",
		Short: "Restore the state before an apply",
		Long: `undo reverts a recorded apply: file contents, modes and owners, package versions, unit states,
accounts and their access. It lists what cannot be undone, such as commands, then shows the
plan and asks for confirmation. "last" is the latest apply that changed something.

An undo is recorded like every other apply, so you can undo it too. If the latest run is an
undo that was interrupted, "last" finishes it.

An undo can remove your key or your sudo rule. With --confirm-within, the host takes it back
unless you confirm it from a new login. gyrum ssh undo makes that login itself.

` + objectionsHelp + `

` + projectsHelp,
		Example: `  gyrum undo last
  gyrum undo last --project shop
  gyrum undo 01KBCD --rehearse`,
		Args:              oneArg("one run, such as last; gyrum history lists them"),
		ValidArgsFunction: p.completeRuns,
		RunE: func(cmd *cobra.Command, args []string) error {
			a.Run = args[0]
			return p.change(cmd, a)
		},
	}
	a.addConfirmation(cmd)
	a.addConfirmWithin(cmd)
	a.addUndoOn(cmd)
	a.addProjects(cmd)
	a.diffFlags.add(cmd)
	cmd.Flags().BoolVar(&a.Overrules, "allow-rollback", false, overrulesUsage)
	return cmd
}

func newConfirmCmd(p *program) *cobra.Command {
	a := newApplyFlags(change.Confirm)
	cmd := &cobra.Command{
		Use:   "confirm",
		Short: "Keep the changes of an apply with --confirm-within",
		Long: `apply --confirm-within 2m undoes its changes after two minutes, unless you run confirm in
time. Run it from a new login: that proves that the changes have not locked you out. The
apply lists beforehand what an undo cannot restore.`,
		Example: `  gyrum apply --confirm-within 2m
  gyrum confirm`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return p.change(cmd, a) },
	}
	cmd.Flags().BoolVar(&a.Reject, "undo", false, "undo the apply now")
	return cmd
}
