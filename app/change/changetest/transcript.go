package changetest

import (
	"fmt"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// Transcript is a change.Observer that keeps a line for each event.
type Transcript struct {
	strings.Builder
	// AfterAction, unless nil, is called with the result of each action, while the apply holds its lock.
	AfterAction func(drift.Item)
}

// Working implements change.Observer.
func (t *Transcript) Working(step string) { t.Note("working: %s", step) }

// Watching implements change.Observer.
func (t *Transcript) Watching(notice string) { t.Note("%s", notice) }

// Note implements change.Observer.
func (t *Transcript) Note(format string, args ...any) { fmt.Fprintf(t, format+"\n", args...) }

// List implements change.Observer.
func (t *Transcript) List(title string, lines []string) {
	for _, line := range lines {
		t.Note("%s %s", title, line)
	}
}

// Findings implements change.Observer.
func (t *Transcript) Findings(found []catalog.Finding) {
	for _, f := range found {
		t.Note("finding: %v", f)
	}
}

// Rehearsed implements change.Observer.
func (t *Transcript) Rehearsed(r *rehearse.Result) { t.Note("rehearsed: exit code %d", r.Exit) }

// Planned implements change.Observer.
func (t *Transcript) Planned(o *change.Outcome) { t.Note("planned: %d items", len(o.Plan.Items)) }

// Executed implements change.Observer.
func (t *Transcript) Executed(_ *change.Outcome, it drift.Item) {
	t.Note("%s %s %s", it.Result.Status, it.Resource.ID, it.Result.Error)
	if t.AfterAction != nil {
		t.AfterAction(it)
	}
}

// Finished implements change.Observer.
func (t *Transcript) Finished(o *change.Outcome) {
	t.Note("finished: exit code %d", o.Result.ExitCode())
}
