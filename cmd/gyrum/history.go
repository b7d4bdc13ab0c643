package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/rundiff"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/words"
)

// recentRuns is the default number of runs that history lists.
const recentRuns = 20

func newHistoryCmd(p *program) *cobra.Command {
	var flags historyFlags
	cmd := &cobra.Command{
		Use:   "history [RESOURCE]...",
		Short: "List the recorded applies and saved checks of this host",
		Long: `history prints a line for each run: what it changed, its time in UTC, and its ID for show and
undo. The line of a saved check names the manual edits that it was the first to see. A line fits
the terminal; without one, it has $COLUMNS or 80 characters. -v lists all resources, who confirmed
the run, its rollout, and the commit of the catalog.

RESOURCE is the id of a resource, or an absolute path, which stands for the resources at it and
below it. history then lists only the runs that changed such a resource or saw it edited.`,
		Example: `  gyrum history
  gyrum history --since yesterday
  gyrum history /etc/nginx package:nginx
  gyrum history --limit 0 -o json
  gyrum history verify`,
		Args: func(cmd *cobra.Command, args []string) error {
			return unknownCommand(cmd, slices.DeleteFunc(slices.Clone(args), local.IsResource))
		},
		RunE: func(cmd *cobra.Command, resources []string) error {
			query, err := flags.query(cmd, resources)
			if err != nil {
				return err
			}
			return p.history(cmd, query)
		},
	}
	flags.add(cmd)
	cmd.AddCommand(newHistoryVerifyCmd(p), newHistoryPruneCmd(p))
	return cmd
}

func (p *program) history(cmd *cobra.Command, query local.HistoryQuery) error {
	dir := p.flags.stateDir
	runs, err := local.State(dir).History(query)
	if err != nil {
		return err
	}
	p.print(runs, func() {
		isSelective := !query.Since.IsZero() || len(query.Resources) > 0
		if len(runs) == 0 && isSelective {
			p.say("no recorded run of this host matches")
		} else if len(runs) == 0 {
			p.say("no apply of this host is recorded in %s", dir)
		}
		style := p.style()
		switch {
		case len(runs) == 0:
			p.suggestSSH(cmd)
		case p.flags.verbose:
			fmt.Fprint(p.out, style.FullHistory(runs))
		default:
			fmt.Fprint(p.out, style.History(runs, style.HistoryWidth(p.getenv("COLUMNS")), time.Now()))
		}
	})
	for _, r := range runs {
		if r.Damage != nil {
			return local.Damaged(dir, *r.Damage)
		}
	}
	return nil
}

// historyFlags are the flags that select runs.
type historyFlags struct {
	limit int
	since string
}

func (f *historyFlags) add(cmd *cobra.Command) {
	cmd.Flags().IntVar(&f.limit, "limit", recentRuns, "list the newest `N` runs; 0 lists all")
	cmd.Flags().StringVar(&f.since, "since", "", "list all runs since this `TIME`: today, yesterday, an age such as 3d, or a date")
}

// query checks the flags, and returns what they select.
func (f *historyFlags) query(cmd *cobra.Command, resources []string) (local.HistoryQuery, error) {
	query := local.HistoryQuery{Limit: f.limit, Resources: resources}
	if f.limit < 0 {
		return query, usage("--limit %d: write a number from 1, or 0 for all runs", f.limit)
	}
	if !cmd.Flags().Changed("since") {
		return query, nil
	}
	since, err := local.ParseSince(f.since, time.Now())
	if err != nil {
		return query, usage("%w", err)
	}
	query.Since = since
	if !cmd.Flags().Changed("limit") {
		query.Limit = 0
	}
	return query, nil
}

// anchorPattern matches an anchor, the digest of a record.
var anchorPattern = lazy.Regexp(`^sha256:[0-9a-f]{64}$`)

func newHistoryVerifyCmd(p *program) *cobra.Command {
	var anchor string
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Verify the journal's hash chain",
		Long: `verify checks the hash chain across all runs and prints the anchor, the digest of the newest
entry. To detect a rewrite of the whole chain, store the anchor on another machine and pass it
to --anchor later.

Exit codes: 0 the journal is complete, 1 it is damaged or does not contain the anchor.`,
		Args: noArgs,
		RunE: func(*cobra.Command, []string) error {
			if anchor != "" && !anchorPattern().MatchString(anchor) {
				return usage("--anchor %s: an anchor is sha256: and 64 hexadecimal digits, as an earlier verify printed it", anchor)
			}
			dir := p.flags.stateDir
			v, err := journal.Verify(local.FS(), dir, anchor)
			if err != nil {
				return local.Hint(err)
			}
			p.print(v, func() {
				for _, d := range v.Damage {
					fmt.Fprintln(p.out, text.Clean(d.String()))
				}
				fmt.Fprintf(p.out, "%s, %s in the chain", words.Count(v.Records, "record"), words.Count(v.Runs, "run"))
				if v.Removed > 0 {
					fmt.Fprintf(p.out, ", %s removed by retention", words.Count(v.Removed, "run"))
				}
				fmt.Fprintln(p.out)
				if v.Head != "" {
					fmt.Fprintf(p.out, "anchor %s\n", v.Head)
				}
			})
			switch {
			case len(v.Damage) > 0:
				return fmt.Errorf("the journal is damaged: %s", words.Count(len(v.Damage), "place"))
			case anchor != "" && !v.Anchored:
				return fmt.Errorf("the anchor %s is not in the chain: records were removed or replaced", anchor)
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&anchor, "anchor", "", "the `DIGEST` that an earlier verify printed")
	return cmd
}

// pruneFlags are the flags of history prune.
type pruneFlags struct{ days, runs int }

func (f *pruneFlags) add(cmd *cobra.Command) {
	cmd.Flags().IntVar(&f.days, "days", 0, "remove runs older than `N` days")
	cmd.Flags().IntVar(&f.runs, "runs", 0, "keep only the newest `N` applies and as many saved checks")
}

func (f *pruneFlags) check() error {
	if f.days < 0 || f.runs < 0 || f.days == 0 && f.runs == 0 {
		return usage("history prune needs --days or --runs, each 1 or more")
	}
	return nil
}

func newHistoryPruneCmd(p *program) *cobra.Command {
	var limits pruneFlags
	cmd := &cobra.Command{
		Use:     "prune",
		Short:   "Remove old runs from the journal",
		Example: "  gyrum history prune --days 400 --runs 1000",
		Args:    noArgs,
		RunE: func(*cobra.Command, []string) error {
			if err := limits.check(); err != nil {
				return err
			}
			keep := journal.Retention{MaxAge: time.Duration(min(limits.days, 100_000)) * change.Day, MaxRuns: limits.runs} // more days overflow
			dir := p.flags.stateDir
			release, err := journal.KernelLock{}.Lock(filepath.Join(dir, journal.LockName),
				journal.Owner{PID: os.Getpid(), StartedAt: time.Now()})
			if err != nil {
				return exit.With(drift.ErrorCode(err), err)
			}
			defer release()
			removed, err := journal.Prune(fsys.System("/"), dir, keep, time.Now())
			p.print(map[string]any{"removed": append([]string{}, removed...)}, func() {
				fmt.Fprintf(p.out, "removed %s\n", words.Count(len(removed), "run"))
			})
			return errors.Join(err, rundiff.Prune(dir))
		},
	}
	limits.add(cmd)
	return cmd
}
