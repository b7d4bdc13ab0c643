package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/advice"
)

const unfinishedBootstrap = "the bootstrap of this host has failed or is still running; " +
	"read journalctl -u gyrum-bootstrap, or repeat gyrum bootstrap if you started it yourself"

func newStatusCmd(p *program) *cobra.Command {
	var fetch, metrics bool
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the last known drift and its age",
		Long: `status prints the last stored result without checking the host again. The agent,
scheduled checks, check --save and apply update that result.

It also shows anything that blocks applies, whether the catalog checkout is up to date, and
the jobs of declared timers whose last run has failed, such as the pull of the catalog.
Pending updates, the age of the package lists and a due reboot are shown, but are not drift.
Running gyrum without a command prints the same as gyrum status.

Exit codes: those of the last check, 2 if an undo, a cleanup or a killed run followed it, or 1 if the
check that check_schedule asks for has failed, is overdue or could not deliver an alert. The
findings of its doctor also cause 1, and so does a failed job on a host without drift, unless
catalog.yaml has fail_on_problems: false.`,
		Example: `  gyrum status
  gyrum status --fetch -o json`,
		Args: noArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if fetch {
				if err := catalog.Fetch(p.flags.catalog); err != nil {
					return fmt.Errorf("--fetch: %w", err)
				}
			}
			known, err := status.Read(local.FS(), p.flags.stateDir)
			if err != nil {
				return local.Hint(err)
			}
			if known == nil {
				if p.state().HasUnfinishedBootstrap(nil) {
					return errors.New(unfinishedBootstrap)
				}
				return fmt.Errorf("no check or apply of this host is recorded yet; run %s", advice.Command("check", "--save"))
			}
			return p.showStatus(cmd, known, metrics)
		},
	}
	cmd.Flags().BoolVar(&fetch, "fetch", false, "fetch the catalog's upstream first")
	cmd.Flags().BoolVar(&metrics, "metrics", false, "print metrics in the Prometheus text format")
	return cmd
}

// showStatus prints what is known about the host, as metrics if these are wanted. It returns the exit code of the last check as an error.
func (p *program) showStatus(cmd *cobra.Command, known *status.Status, metrics bool) error {
	now := time.Now()
	s, err := p.state().Status(known, p.flags.catalog, now)
	if err != nil {
		return local.Hint(err)
	}
	ctx := cmd.Context()
	if metrics { // a slow apt must not cost a scrape all other metrics: its unit ends after 10 seconds
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, 6*time.Second)
		defer cancel()
	}
	if s.FailedJobs, err = p.state().FailedJobs(ctx); err != nil {
		return local.Hint(err)
	}
	s.Updates = (&patch.UpdatesReader{CacheDir: p.cacheDir()}).Read(ctx)
	if metrics {
		fmt.Fprint(p.out, text.Metrics(s))
		return nil
	}
	failed := p.caller.failedRollouts()
	s.FailedRollouts = failed.Where(ledger.State.IsUnwell)
	s.Relapses = ledger.Journal(p.flags.stateDir).Relapses(s.FailedRollouts...)
	s.Commit = p.caller.commit()
	s.Reminder = failed.Reminder(s.MayLack)
	p.print(s, func() { fmt.Fprint(p.out, p.style().Status(s, now)) })
	if p.state().HasUnfinishedBootstrap(known.Apply) {
		p.tell(unfinishedBootstrap)
	}
	if s.Schedule.IsError() {
		return exit.With(drift.ExitError, nil)
	}
	if s.Outdated() && known.Failure == nil {
		return exit.With(drift.ExitDrift, nil)
	}
	if len(s.FailedRollouts) > 0 && known.ExitCode() == drift.ExitOK {
		return exit.With(drift.ExitError, nil)
	}
	// Drift keeps its code, because it also fails a job that applies the catalog.
	if len(s.FailedJobs) > 0 && s.ExitCode() == drift.ExitOK && p.failsOnProblems(s) {
		return exit.With(drift.ExitError, nil)
	}
	return exit.For(s.Status)
}

// failsOnProblems prefers the setting of a schedule, because such a host may have no catalog of its own.
func (p *program) failsOnProblems(s text.Status) bool {
	if s.Schedule != nil {
		return s.Schedule.FailOnProblems
	}
	return p.caller.failsOnProblems(p, s.Host)
}
