package main

import (
	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
)

func newPauseCmd(p *program) *cobra.Command {
	a := newApplyFlags(change.Pause)
	cmd := &cobra.Command{
		Use:   "pause --for TIME --reason TEXT",
		Short: "Block applies on this host temporarily",
		Long: `During a pause, every apply prints the reason and exits 3, including scheduled ones. Checks and
gyrum undo still work. A new pause cannot shorten an existing one.`,
		Example: `  gyrum pause --for 2h --reason "we are moving the database"
  gyrum pause --end`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := a.checkPause(cmd); err != nil {
				return err
			}
			return p.change(cmd, a)
		},
	}
	a.addPause(cmd)
	return cmd
}

func (a *applyFlags) addPause(cmd *cobra.Command) {
	f := cmd.Flags()
	f.DurationVar(&a.PauseFor, "for", 0, "`TIME` that the pause lasts, such as 30m, 2h or 1d")
	f.StringVar(&a.Reason, "reason", "", "`TEXT` that people see when their apply is refused; --why is the same")
	f.BoolVar(&a.EndPause, "end", false, "end the pause now")
}

func (a *applyFlags) checkPause(cmd *cobra.Command) error {
	if !a.EndPause && (a.PauseFor <= 0 || a.Reason == "") {
		return usage("say how long and why: %s --for 2h --reason TEXT", cmd.CommandPath())
	}
	return nil
}
