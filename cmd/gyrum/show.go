package main

import (
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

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
				run, item, err := p.recordedItem(args[0], name, ref)
				if err != nil {
					return err
				}
				p.showItem(run, item)
				return run.damage(p.flags.stateDir)
			}
			run, err := p.recorded(name)
			if err != nil {
				return err
			}
			p.showRun(run)
			return run.damage(p.flags.stateDir)
		},
	}
}

// recordedRun is a run from the journal. Either log is set, for an apply, or report, for a saved check.
type recordedRun struct {
	summary journal.Summary
	log     *journal.Log
	report  *drift.Report
}

func (r *recordedRun) items() []drift.Item {
	if r.report != nil {
		return r.report.Items
	}
	return r.log.Items
}

// damage returns an error if the run could be read only in part.
func (r *recordedRun) damage(dir string) error {
	if r.summary.Damage == nil {
		return nil
	}
	return damaged(dir, *r.summary.Damage)
}

// entry returns the item with this index. It panics if there is none.
func (r *recordedRun) entry(item int) text.Entry {
	e := text.Entry{Run: r.summary, Index: item, Item: r.items()[item], PlanHash: r.summary.PlanHash}
	if r.log != nil {
		e.Effects = r.log.Effects(item)
		if intent := r.log.Intent(item); intent != nil {
			e.PlanHash, e.Plugin = intent.PlanHash, intent.Plugin
		}
	}
	return e
}

// recorded returns the run with this id or beginning of an id, or the newest run if name is last.
func (p *program) recorded(name string) (*recordedRun, error) {
	dir := p.flags.stateDir
	runs, err := undo.List(stateFS(), dir)
	if err != nil {
		return nil, journalHint(err)
	}
	var found []journal.Summary
	for i, r := range runs {
		if name != "" && strings.HasPrefix(r.RunID, strings.ToUpper(name)) || name == "last" && i == len(runs)-1 {
			found = append(found, r)
		}
	}
	switch len(found) {
	case 0:
		if len(runs) == 0 {
			return nil, fmt.Errorf("%w: nothing is recorded in %s", journal.ErrNoRun, dir)
		}
		return nil, fmt.Errorf("%w: %s in %s; gyrum history lists them", journal.ErrNoRun, name, dir)
	case 1:
	default:
		return nil, usage("%d runs begin with %s; write more of the id", len(found), name)
	}
	r := &recordedRun{summary: found[0]}
	if r.summary.Kind == "check" {
		r.report, err = journal.ReadCheck(stateFS(), dir, r.summary.RunID)
	} else {
		r.log, err = journal.Read(stateFS(), dir, r.summary.RunID)
	}
	return r, err
}

// recordedItem returns a run and the index of one of its items. ref is the index or the id of the item's resource. whole is the
// argument with both, for messages.
func (p *program) recordedItem(whole, name, ref string) (*recordedRun, int, error) {
	n, err := strconv.Atoi(ref)
	byID := err != nil && strings.Contains(ref, ":")
	if !byID && (err != nil || n < 0) {
		return nil, 0, usage("%s: after #, write the number of the item, counted from 0, or the id of its resource", whole)
	}
	run, err := p.recorded(name)
	if err != nil {
		return nil, 0, err
	}
	items := run.items()
	if !byID {
		if n >= len(items) {
			return nil, 0, fmt.Errorf("run %s has %s, counted from 0; gyrum show %s lists them", run.summary.RunID,
				plural(len(items), "item"), name)
		}
		return run, n, nil
	}
	var ids, found []string
	for i, it := range items {
		ids = append(ids, it.Resource.ID)
		if it.Resource.ID == ref {
			n, found = i, append(found, fmt.Sprintf("%s#%d", name, i))
		}
	}
	switch len(found) {
	case 0:
		return nil, 0, fmt.Errorf("run %s has no item for %s: the resource was in sync, or was not checked%s",
			run.summary.RunID, ref, didYouMean(ref, ids, ""))
	case 1:
		return run, n, nil
	}
	return nil, 0, usage("%s: the run has %s for this resource, from several passes; choose one: %s", whole,
		plural(len(found), "item"), strings.Join(found, ", "))
}

func (p *program) showRun(r *recordedRun) {
	if r.report != nil {
		p.print(r.report, func() {
			o := text.Options{Verbose: p.flags.verbose, Quiet: p.flags.quiet}
			fmt.Fprint(p.out, p.style().RunHead(r.summary), p.style().Plan(r.report, o))
		})
		return
	}
	p.print(struct {
		journal.Summary
		Items       []drift.Item        `json:"items"`
		After       *drift.Report       `json:"after,omitempty"`
		Interrupted []drift.Interrupted `json:"interrupted,omitempty"`
	}{r.summary, append([]drift.Item{}, r.log.Items...), r.log.After, r.log.Interrupted},
		func() { fmt.Fprint(p.out, p.style().Run(r.summary, r.log)) })
}

func (p *program) showItem(r *recordedRun, item int) {
	entry := r.entry(item)
	p.print(struct {
		Run       string            `json:"run_id"`
		Index     int               `json:"index"`
		PlanHash  string            `json:"plan_hash,omitempty"`
		Plugin    string            `json:"plugin,omitempty"`
		Confirmed journal.Confirmer `json:"confirmed,omitzero"`
		Item      drift.Item        `json:"item"`
		Effects   []journal.Effect  `json:"effects"`
	}{r.summary.RunID, item, entry.PlanHash, entry.Plugin, r.summary.Confirmed, entry.Item,
		append([]journal.Effect{}, entry.Effects...)}, func() { fmt.Fprint(p.out, p.style().Item(entry)) })
}

// completeRuns completes the ids of recorded runs.
func (p *program) completeRuns(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
	dir, err := filepath.Abs(p.flags.stateDir)
	if err != nil || len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	runs, err := undo.List(stateFS(), dir)
	if err != nil {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	out := []string{"last"}
	for _, r := range runs {
		out = append(out, fmt.Sprintf("%s\t%s of %s, %s", r.RunID, r.Kind, r.Host, r.StartedAt.UTC().Format("2006-01-02 15:04:05Z")))
	}
	return out, cobra.ShellCompDirectiveNoFileComp
}
