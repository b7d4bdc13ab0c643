package main

import (
	"github.com/spf13/cobra"

	"gyrum.ai/app/ui/exit"
)

// onlyReads makes a command end as soon as the program is told to stop.
func onlyReads(cmd *cobra.Command) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		_, err := exit.UntilStopped(cmd.Context(), func() (any, error) { return nil, run(cmd, args) })
		return err
	}
	return cmd
}
