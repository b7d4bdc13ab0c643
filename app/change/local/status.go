package local

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"gyrum.ai/app/agent"
	"gyrum.ai/app/agent/schedule"
	"gyrum.ai/app/discover"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/status"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/secret"
)

// Status adds to the last known drift what else the machine has stored about its applies, and the state of the catalog in dir.
func (s State) Status(known *status.Status, dir string, now time.Time) (out text.Status, err error) {
	out = text.Status{Status: known.WithProblemsInCode(), Catalog: catalog.CheckoutOf(dir, known.Host)}
	if out.Interrupted, err = s.interrupted(known); err == nil {
		out.Paused, err = status.ReadPause(FS(), string(s), now)
	}
	if err == nil {
		out.Unconfirmed, err = undo.ReadPending(string(s))
	}
	if err == nil {
		out.Agent, _, err = agent.Read(FS(), string(s))
	}
	if s.JoinedAs() == "" { // the agent of a hub's member replaces the timer
		out.Schedule = schedule.Host{StateDir: string(s)}.State(now)
	}
	if running := s.Applying(); running != nil {
		out.Applying, out.Interrupted = running.Error(), nil
	} else {
		out.UnfinishedPatch = patch.Unfinished(string(s))
		out.CutRuns = s.cutRuns(out)
	}
	return out, err
}

// interrupted lists the actions that an apply began and nobody finished. The journal is read only if its newest apply was cut off
// before it recorded them, because the record of an apply can have many megabytes.
func (s State) interrupted(known *status.Status) ([]drift.Interrupted, error) {
	last, err := journal.LastApply(FS(), string(s))
	if err != nil {
		return nil, err
	}
	if known.Apply != nil && last == known.Apply.ID {
		return known.Apply.Interrupted, nil
	}
	state, err := journal.Load(FS(), string(s))
	return state.Interrupted, err
}

// cutRuns returns the value for text.Status.CutRuns. Like interrupted, it avoids reading the record
// of an apply that has ended as usual.
func (s State) cutRuns(st text.Status) (runs []text.CutRun) {
	var ids []string
	for _, action := range st.Interrupted {
		ids = append(ids, action.RunID)
	}
	withActions := slices.Clone(ids)

	last, _ := journal.LastApply(FS(), string(s)) // interrupted has returned the error
	if last != "" && (st.Apply == nil || st.Apply.ID != last || st.Outdated()) {
		ids = append(ids, last)
	}
	slices.Sort(ids)

	for _, id := range slices.Compact(ids) {
		run := text.CutRun{ID: id, Kind: "apply"}
		isCut := slices.Contains(withActions, id)
		log, err := journal.Read(FS(), string(s), id)
		if err == nil && log.Start != nil {
			summary := log.Summary()
			hasChanged := summary.Executed+summary.Interrupted > 0
			isCut = isCut || (hasChanged && (log.End == nil || log.End.Interrupted))
			run.Kind = undo.KindOf(summary)
			run.Undoes = log.Start.Origin.Undoes
			if log.End == nil {
				run.Killed = log.Records[len(log.Records)-1].Time
			}
		}

		if isCut {
			runs = append(runs, run)
		}
	}
	return runs
}

// Secrets returns the secrets of this machine. A catalog that cannot be used does not say which of them it refers to.
func Secrets() *secret.Known {
	known := &secret.Known{}
	files, _ := filepath.Glob(discover.SecretsDir + "/*")
	for _, file := range files {
		if raw, err := os.ReadFile(file); err == nil {
			known.Add(secret.NewValue(raw))
		}
	}
	return known
}
