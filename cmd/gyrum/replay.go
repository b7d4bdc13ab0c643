package main

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/author/tapes"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/words"
)

func newReplayCmd(p *program) *cobra.Command {
	var against string
	cmd := &cobra.Command{
		Use:   "replay --against CATALOG TAPE...",
		Short: "Show which recorded hosts would change with another catalog",
		Long: `replay shows the effect of a new catalog or a new version of gyrum before a rollout. It
checks each tape against the catalog, without access to the hosts, and lists the
differences from the recorded result. ? marks a resource for which the tape has too
little data, for example because the recorded catalog did not declare it.

Exit codes: 0 no host would change, 2 some hosts would change, 1 a tape or the catalog
cannot be used for a host.`,
		Example: "  gyrum replay --against ../catalog-next tapes/*.tape",
		RunE: func(cmd *cobra.Command, args []string) error {
			if against == "" {
				return usage("%s needs --against with the other catalog", cmd.CommandPath())
			}
			if len(args) == 0 {
				return usage("%s needs one or more tapes; gyrum check --record writes one", cmd.CommandPath())
			}
			return p.replay(cmd.Context(), against, args)
		},
	}
	cmd.Flags().StringVar(&against, "against", "", "the `CATALOG` to check the tapes against")
	_ = cmd.MarkFlagDirname("against")
	return cmd
}

func (p *program) replay(ctx context.Context, against string, files []string) error {
	store, err := p.store()
	if err != nil {
		return err
	}
	defer store.Close()
	c := p.config()
	c.Store, c.Catalog = store, against
	bar := p.progress()
	defer bar.Close()
	var all []tapes.Forecast
	changed, failed := 0, 0
	for _, file := range files {
		bar.Say("replaying " + file)
		f := p.player(c).Forecast(ctx, file)
		if err := ctx.Err(); err != nil {
			return err
		}
		switch {
		case f.Error != "":
			failed++
		case len(f.Changes) > 0:
			changed++
		}
		all = append(all, f)
	}
	bar.Close()
	p.print(all, func() {
		p.printForecasts(all)
		p.say("%s: %d would change, %d would not, %s", words.Count(len(all), "host"), changed, len(all)-changed-failed,
			words.Count(failed, "error"))
	})
	switch {
	case failed > 0:
		return exit.With(drift.ExitError, nil)
	case changed > 0:
		return exit.With(drift.ExitDrift, nil)
	}
	return nil
}

// printForecasts prints a table with a row for each host. Its changes are in the last column, one on each line.
func (p *program) printForecasts(all []tapes.Forecast) {
	wide := len("HOST")
	for _, f := range all {
		wide = max(wide, len(forecastName(f)))
	}
	fmt.Fprintf(p.out, "%-*s  THEN  NOW  CHANGES\n", wide, "HOST")
	for _, f := range all {
		if f.Error != "" {
			fmt.Fprintf(p.out, "%-*s  %4s  %3s  error: %s\n", wide, text.Clean(forecastName(f)), "", "", text.Clean(f.Error))
			continue
		}
		lead := fmt.Sprintf("%-*s  %4d  %3d  ", wide, text.Clean(forecastName(f)), f.Then, f.Now)
		if len(f.Changes) == 0 {
			fmt.Fprintf(p.out, "%snone\n", lead)
		}
		for _, c := range f.Changes {
			fmt.Fprintf(p.out, "%s%s\n", lead, text.Clean(describeChange(f, c)))
			lead = strings.Repeat(" ", len(lead))
		}
	}
}

func forecastName(f tapes.Forecast) string { return cmp.Or(f.Host, filepath.Base(f.Tape)) }

// describeChange returns a change as one line: + for a new item, - for an item that would be gone, ~ for one that would be different.
func describeChange(f tapes.Forecast, c drift.Difference) string {
	switch {
	case slices.Contains(f.Unknown, c.ID):
		return "? " + c.ID + ": not on the tape"
	case c.Now == nil:
		return "- " + describeItem(*c.Then)
	case c.Then == nil:
		return "+ " + describeItem(*c.Now)
	case c.Then.Verb == c.Now.Verb && c.Then.Severity == c.Now.Severity:
		return "~ " + describeItem(*c.Now) + ", with other parameters"
	}
	return "~ " + describeItem(*c.Now) + ", not " + strings.TrimSuffix(describeItem(*c.Then), " "+c.ID)
}

func describeItem(l drift.SummaryLine) string {
	switch {
	case l.Blocked:
		return "blocked " + string(l.Verb) + " " + l.ID
	case l.Severity == "error" || l.Severity == "warn":
		return string(l.Severity) + " " + l.Reason + " " + l.ID
	}
	return string(l.Verb) + " " + l.ID
}
