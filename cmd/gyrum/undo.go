package main

import (
	"github.com/spf13/cobra"

	"gyrum.ai/cmd/gyrum/internal/change"
)

// objectionsHelp is the paragraph on --allow-rollback in the help of undo and ssh undo.
const objectionsHelp = `Services test the restored files first. An undo that would discard later work needs a yes at the
terminal, and so does the undo of the last change if a service has failed with the files before it.
--allow-rollback overrules all three.`

const overrulesUsage = "go on although the undo discards later work, returns to a failure, or fails a service's test"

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
