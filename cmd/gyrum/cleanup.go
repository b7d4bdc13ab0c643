package main

import (
	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
)

const adoptedHelp = `--adopted treats an adopted resource that the catalog has dropped as if gyrum had
created it. It still stays if it was modified, is in use, belongs to a package or
may hold data, or if an undo could not restore it.`

func (a *applyFlags) addAdopted(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&a.Adopted, "adopted", nil,
		"also remove the dropped, adopted resource with exactly this `ID`; repeat it for several")
}

func newCleanupCmd(p *program) *cobra.Command {
	a := newApplyFlags(change.Cleanup)
	cmd := &cobra.Command{
		Use:   "cleanup",
		Short: "Remove resources that were dropped from the catalog",
		Long: `cleanup finds the resources that the catalog no longer declares in the journal, plans their
removal and asks for confirmation. With prune: true in catalog.yaml, an apply removes most of
them, and leaves packages, mounts, database accounts and whole roles to cleanup.

It removes only unmodified resources that gyrum created, including SSH keys and memberships. It
lists those that it keeps: resources that were modified or are in use, users, pre-existing files,
and what was adopted. "gyrum untracked" lists files that belong to neither a manifest nor a
Debian package.

` + adoptedHelp + `

With --dry-run, the exit code is 2 if there is something to remove, as for check.`,
		Example: `  gyrum cleanup
  gyrum cleanup --dry-run
  gyrum cleanup --rehearse
  gyrum cleanup --adopted file:/etc/cron.d/old-report`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return p.change(cmd, a) },
	}
	a.addConfirmation(cmd)
	a.diffFlags.add(cmd)
	a.addUndoOn(cmd)
	a.addAdopted(cmd)
	cmd.Flags().BoolVar(&a.DryRun, "dry-run", false, "show the plan, and remove nothing")
	return cmd
}
