package main

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/engine/journal"
)

// pollJournal is the time between two reads of the journal by events --follow.
const pollJournal = 500 * time.Millisecond

func newEventsCmd(p *program) *cobra.Command {
	var follow bool
	var run string
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Print journal entries: every intent, effect and outcome",
		Example: `  gyrum events --run last
  gyrum events --follow -o json`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			dir := p.flags.stateDir
			if run != "" {
				r, err := p.state().Run(run)
				if err != nil {
					return err
				}
				run = r.Summary.RunID
			}
			f := journal.Follow(local.FS(), dir, run)
			for {
				records, err := f.Next()
				if err != nil {
					return local.Hint(err)
				}
				for _, rec := range records {
					p.print(rec, func() { fmt.Fprint(p.out, p.style().Event(rec)) })
				}
				if follow && p.out.err == nil && remote.Sleep(cmd.Context(), pollJournal) == nil {
					continue
				}
				if len(f.Damage) > 0 {
					return local.Damaged(dir, f.Damage[0])
				}
				return nil
			}
		},
	}
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "wait for new entries")
	cmd.Flags().StringVar(&run, "run", "", "print only this `RUN`; see gyrum show")
	completeFlag(cmd, "run", p.completeRuns)
	return cmd
}
