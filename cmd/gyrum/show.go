package main

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"gyrum.ai/cmd/gyrum/internal/local"
	"gyrum.ai/cmd/gyrum/internal/text"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
)

func newShowCmd(p *program) *cobra.Command {
	return &cobra.Command{
		Use:   "show RUN[#ITEM]",
		Short: "Show a recorded run, or one of its items with everything that it changed",
		Long: `show prints an apply from the journal, or a check that was saved with --save. RUN is the
id of a run, an id prefix, or the word last. RUN#ITEM shows one item. ITEM is
its number, counted from 0, or the id of its resource. Use RUN#ITEM to refer to a change,
for example in a ticket.`,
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

func (p *program) showRun(r *local.Run) {
	if r.Report != nil {
		p.print(r.Report, func() {
			o := text.Options{Verbose: p.flags.verbose, Quiet: p.flags.quiet}
			fmt.Fprint(p.out, p.style().RunHead(r.Summary), p.style().Plan(r.Report, o))
		})
		return
	}
	p.print(struct {
		journal.Summary
		Items       []drift.Item        `json:"items"`
		After       *drift.Report       `json:"after,omitempty"`
		Interrupted []drift.Interrupted `json:"interrupted,omitempty"`
	}{r.Summary, append([]drift.Item{}, r.Log.Items...), r.Log.After, r.Log.Interrupted},
		func() { fmt.Fprint(p.out, p.style().Run(r.Summary, r.Log)) })
}

func (p *program) showItem(r *local.Run, item int) {
	entry := r.Entry(item)
	p.print(struct {
		Run       string            `json:"run_id"`
		Index     int               `json:"index"`
		PlanHash  string            `json:"plan_hash,omitempty"`
		Plugin    string            `json:"plugin,omitempty"`
		Confirmed journal.Confirmer `json:"confirmed,omitzero"`
		Item      drift.Item        `json:"item"`
		Effects   []journal.Effect  `json:"effects"`
	}{r.Summary.RunID, item, entry.PlanHash, entry.Plugin, r.Summary.Confirmed, entry.Item,
		append([]journal.Effect{}, entry.Effects...)}, func() { fmt.Fprint(p.out, p.style().Item(entry)) })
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
