package main

import (
	"fmt"
	"path"

	"gyrum.ai/app/author/explain"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// explainItem prints an item of a recorded run, the meaning of the words in it, and commands that show more.
func (p *program) explainItem(topics []explain.Topic, whole, name, ref string) error {
	run, n, err := p.state().Item(whole, name, ref)
	if err != nil {
		return err
	}
	it := run.Items()[n]
	used := map[string]string{explain.KindReason: it.Reason.Code, explain.KindVerb: string(it.Action.Verb), explain.KindSeverity: string(it.Severity)}
	if it.Result != nil {
		used[explain.KindStatus] = string(it.Result.Status)
	}
	words := []explain.Topic{}
	var rows []text.Row
	for _, t := range topics {
		if t.Name == used[t.Kind] {
			words = append(words, t)
			rows = append(rows, text.Row{Name: t.Name, Note: t.Kind, Text: t.Summary() + ". " + t.Doc})
		}
	}
	if it.Blocked != "" && (it.Result == nil || it.Result.Status != drift.Blocked) {
		rows = append(rows, text.Row{Name: "blocked", Text: "An apply does not execute the action, and skips everything " +
			"after it in its role. Fix what the text names and run gyrum check again."})
	}
	declaredIn := path.Join("host-roles", it.Role+".yaml")
	if c, err := catalog.Open(p.flags.catalog); err == nil {
		declaredIn = catalog.Locate(c.Files(), declaredIn)
		if c.InCUE(it.Role) {
			declaredIn = path.Join("host-roles", it.Role+".cue")
		}
		c.Close()
	}
	if p.flags.format.value == formatJSON {
		p.json(struct {
			Topic string          `json:"topic"`
			Run   string          `json:"run_id"`
			Kind  string          `json:"kind"`
			Index int             `json:"index"`
			File  string          `json:"file"`
			Item  drift.Item      `json:"item"`
			Words []explain.Topic `json:"words"`
		}{"item", run.Summary.RunID, run.Summary.Kind, n, declaredIn, it, words})
		return nil
	}
	more := []text.Row{
		{Name: declaredIn, Text: "declares it"},
		{Name: "gyrum explain " + it.Resource.Type, Text: "the type and its fields"},
		{Name: "gyrum show " + run.Summary.RunID, Text: "the whole run"},
	}
	if run.Log != nil {
		more = append(more, text.Row{Name: "gyrum events --run " + run.Summary.RunID, Text: "every record of it, in the order of events"})
	}
	page := text.Page{Title: "what the words mean", Tables: []text.Table{{Rows: rows}, {Title: "more", Rows: more}}}
	fmt.Fprint(p.out, p.style().Item(run.Entry(n)), "\n", p.style().Explain(page))
	return nil
}
