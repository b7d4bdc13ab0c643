package main

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/app/change/local"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/tool"
)

func newShowCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "show RUN[#ITEM]",
		Short: "Show a recorded run, or one of its items with everything that it changed",
		Long: `show prints an apply from the journal, or a check that was saved with --save. RUN is the
id of a run, an id prefix, or the word last. RUN#ITEM shows one item. ITEM is
its number, counted from 0, or the id of its resource. Use RUN#ITEM to refer to a change,
for example in a ticket.

For an apply, show prints the lines that it changed in each file. For a check, it prints those of
the manual edits that the check was the first to see, as a plan does: - marks the host's lines, and
+ those of the catalog. It prints no secret, and no line of a file that is not world-readable.`,
		Example: `  gyrum show last
  gyrum show '01KBCD…#2' -o json
  gyrum show 'last#file:/etc/motd'`,
		Args:              oneArg("one run, such as last; gyrum history lists them"),
		ValidArgsFunction: p.completeRuns,
		RunE: func(_ *cobra.Command, args []string) error {
			name, ref, hasItem := strings.Cut(args[0], "#")
			if hasItem {
				run, item, err := p.state().Item(args[0], name, ref)
				if err != nil {
					return err
				}
				p.showItem(run, item)
				return run.Damaged(p.flags.stateDir)
			}
			run, err := p.state().Run(name)
			if err != nil {
				return err
			}
			p.showRun(run)
			return run.Damaged(p.flags.stateDir)
		},
	}
}

// recordedDiffs are the diffs of a run, by the ids of their resources.
type recordedDiffs map[string]filediff.Shown

func (p *program) recordedDiffs(r *local.Run) recordedDiffs {
	// A check stores how an edit has changed the host. Its text is a plan, in which everything goes from the host to the catalog.
	isPlan := r.Report != nil && p.flags.format.value != formatJSON
	diffs, err := filediff.Recorded(p.flags.stateDir, r.Summary.RunID, isPlan)
	if err != nil {
		p.say("the changed lines cannot be shown: %v", err)
	}
	return diffs
}

// of implements text.Options.Diff.
func (d recordedDiffs) of(it drift.Item) (lines []string, remark string) {
	if it.Pass > 1 { // the diffs are those of the confirmed plan
		return nil, ""
	}
	return d[it.Resource.ID].Lines, d[it.Resource.ID].Remark
}

// shorten cuts the long diffs of a run, and names the command that shows each of them whole.
func (d recordedDiffs) shorten(run string) {
	for id, shown := range d {
		command := advice.Command("show", tool.ShellQuote(run+"#"+id))
		if lines, remark := filediff.Limited(shown.Lines, command); remark != "" {
			d[id] = filediff.Shown{Lines: lines, Remark: remark}
		}
	}
}

func (p *program) showRun(r *local.Run) {
	diffs := p.recordedDiffs(r)
	diffs.shorten(r.Summary.RunID)
	o := text.Options{Verbose: p.flags.verbose, Quiet: p.flags.quiet, Diff: diffs.of}
	if r.Report != nil {
		p.print(struct {
			*drift.Report
			Diffs recordedDiffs `json:"diffs,omitempty"`
		}{r.Report, diffs}, func() { fmt.Fprint(p.out, p.style().RunHead(r.Summary), p.style().Plan(r.Report, o)) })
		return
	}
	p.print(struct {
		journal.Summary
		Items       []drift.Item        `json:"items"`
		After       *drift.Report       `json:"after,omitempty"`
		Interrupted []drift.Interrupted `json:"interrupted,omitempty"`
		Diffs       recordedDiffs       `json:"diffs,omitempty"`
	}{r.Summary, append([]drift.Item{}, r.Log.Items...), r.Log.After, r.Log.Interrupted, diffs},
		func() { fmt.Fprint(p.out, p.style().Run(r.Summary, r.Log, o)) })
}

func (p *program) showItem(r *local.Run, item int) {
	entry := r.Entry(item)
	diffs := p.recordedDiffs(r)
	entry.Diff = diffs.of
	p.print(struct {
		Run       string            `json:"run_id"`
		Index     int               `json:"index"`
		PlanHash  string            `json:"plan_hash,omitempty"`
		Plugin    string            `json:"plugin,omitempty"`
		Confirmed journal.Confirmer `json:"confirmed,omitzero"`
		Item      drift.Item        `json:"item"`
		Effects   []journal.Effect  `json:"effects"`
		Diff      filediff.Shown    `json:"diff,omitzero"`
	}{r.Summary.RunID, item, entry.PlanHash, entry.Plugin, r.Summary.Confirmed, entry.Item,
		append([]journal.Effect{}, entry.Effects...), diffs[entry.Item.Resource.ID]}, func() { fmt.Fprint(p.out, p.style().Item(entry)) })
}

// completeRuns completes the ids of recorded runs.
func (p *program) completeRuns(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	dir, err := filepath.Abs(p.flags.stateDir)
	if err != nil || len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	runs, err := undo.List(local.FS(), dir)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	out := []string{"last"}
	for _, r := range runs {
		out = append(out, fmt.Sprintf("%s\t%s of %s, %s", r.RunID, r.Kind, r.Host, r.StartedAt.UTC().Format("2006-01-02 15:04:05Z")))
	}
	return out, cobra.ShellCompDirectiveNoFileComp
}
