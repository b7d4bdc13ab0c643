package local

import (
	"fmt"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/record/rundiff"
	"gyrum.ai/internal/system/files"
)

// HistoryQuery selects runs.
type HistoryQuery struct {
	// Since is zero for runs of any age.
	Since time.Time
	// Resources has terms for which IsResource reports true. If there are any, only the runs that changed such a resource, or saw it
	// edited, are selected.
	Resources []string
	// Limit is the number of the newest runs that are selected, or 0 for all.
	Limit int
}

// IsResource reports whether an argument names resources: it is an id, or an absolute path.
func IsResource(term string) bool {
	typ, name, _ := strings.Cut(term, ":")
	isType := drift.TraitsOf(typ) != drift.TraitsOf("") || strings.HasPrefix(typ, "x_")
	return path.IsAbs(term) || isType && name != ""
}

// selects reports whether the query is about a change. A path stands for the resources that are at it or below it, or that write there.
func (q HistoryQuery) selects(c text.HistoryChange) bool {
	_, name, _ := strings.Cut(c.Resource, ":")
	places := append([]string{name}, c.Paths...)
	return len(q.Resources) == 0 || slices.ContainsFunc(q.Resources, func(term string) bool {
		if !path.IsAbs(term) {
			return term == c.Resource
		}
		term = path.Clean(term)
		return slices.ContainsFunc(places, func(place string) bool {
			return place == term || strings.HasPrefix(place, term+"#") || strings.HasPrefix(place, strings.TrimSuffix(term, "/")+"/")
		})
	})
}

// declaredPaths returns the files and directories that an item's resource manages, which its id need not name.
func declaredPaths(it drift.Item) []string {
	r := &drift.Resource{Type: it.Resource.Type, Declared: it.Declared, View: it.Declared}
	things := slices.Clone(r.Traits().Makes)
	if r.Traits().Owns != nil {
		things = append(things, *r.Traits().Owns)
	}
	var paths []string
	for _, thing := range things {
		switch thing.Kind {
		case drift.File, drift.Directory:
			paths = append(paths, r.Text(thing.Field))
		case "mount":
			paths = append(paths, mounttab.Fstab)
		}
	}
	return paths
}

// targetsOfEffects returns what each resource has changed in a run, by its id.
func targetsOfEffects(log *journal.Log) map[string][]string {
	targets := map[string][]string{}
	for _, record := range log.Records {
		isChange := record.Effect != nil && record.Effect.Name != host.DaemonReload
		if isChange {
			targets[record.Effect.Resource] = append(targets[record.Effect.Resource], record.Effect.Target)
		}
	}
	return targets
}

// ParseSince returns the time that a value of --since means. Days begin in the time zone of now.
func ParseSince(value string, now time.Time) (time.Time, error) {
	today := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, now.Location())
	switch value {
	case "today":
		return today, nil
	case "yesterday":
		return today.AddDate(0, 0, -1), nil
	}
	if age, err := filter.ParseDuration(value); err == nil && age > 0 {
		return now.Add(-age), nil
	}
	for _, layout := range []string{time.RFC3339, "2006-01-02 15:04:05Z07:00", time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if t, err := time.ParseInLocation(layout, value, now.Location()); err == nil {
			return t, nil
		}
	}
	return time.Time{}, fmt.Errorf("--since %s: write today, yesterday, an age such as 12h or 3d, or a time such as 2026-12-24 or '2026-12-24 18:00'", value)
}

// History returns the selected runs and saved checks, the oldest first.
func (s State) History(q HistoryQuery) ([]text.HistoryEntry, error) {
	edits, err := rundiff.ReadEdits(files.Own(FS()), string(s))
	if err != nil {
		return nil, Hint(err)
	}
	entries := []text.HistoryEntry{}
	var unread error
	undone := map[string]bool{}
	partly := map[string]bool{}
	err = journal.Backward(FS(), string(s), "", func(summary journal.Summary, log *journal.Log) bool {
		hasSucceeded := summary.ExitCode != nil && *summary.ExitCode == drift.ExitOK
		if log != nil && log.Start != nil && hasSucceeded && !undone[summary.RunID] {
			undone[log.Start.Origin.Undoes] = true
			partly[log.Start.Origin.Undoes] = log.Start.Origin.Incomplete || len(log.Start.Origin.Projects) > 0
		}
		if summary.StartedAt.Before(q.Since) && summary.Damage == nil {
			return true // an older run may have a later time, if the clock was set back
		}
		summary.Kind = undo.KindOf(summary)
		entry := applyEntry(summary, log)
		if log == nil && summary.Damage == nil {
			entry, unread = s.checkEntry(summary, edits)
		}
		entry.Undone = undone[summary.RunID]
		entry.PartlyUndone = partly[summary.RunID]
		entry.Changed = slices.DeleteFunc(entry.Changed, func(c text.HistoryChange) bool { return !q.selects(c) })
		if len(q.Resources) == 0 || len(entry.Changed) > 0 || summary.Damage != nil {
			entries = append(entries, entry)
		}
		return unread == nil && (q.Limit == 0 || len(entries) < q.Limit)
	})
	if err == nil {
		err = unread
	}
	if err != nil {
		return nil, Hint(err)
	}
	slices.Reverse(entries)
	return entries, nil
}

// applyEntry returns the entry of a run with its executed actions. log may be nil.
func applyEntry(summary journal.Summary, log *journal.Log) text.HistoryEntry {
	entry := text.HistoryEntry{Summary: summary}
	if log == nil {
		return entry
	}
	if log.Start != nil {
		entry.Revision = log.Start.Catalog.Revision
	}
	targets := targetsOfEffects(log)
	for i, it := range log.Items {
		wasInterrupted := it.Result == nil && log.Intent(i) != nil
		if wasInterrupted || it.WasBegun() {
			entry.Changed = append(entry.Changed, text.HistoryChange{
				Resource: it.Resource.ID, Changes: it.Changes, Edit: drift.IsManualEdit(it.Origin),
				Failed: wasInterrupted || it.Result.Status == drift.Failed,
				Paths:  append(declaredPaths(it), targets[it.Resource.ID]...),
			})
		}
	}
	hasFailed := slices.ContainsFunc(entry.Changed, func(c text.HistoryChange) bool { return c.Failed })
	entry.Refused = hasFailed && summary.ExitCode != nil && leftNoChange(log)
	return entry
}

// leftNoChange reports whether an apply had no effect, apart from files that it has written for a
// validator and then restored.
func leftNoChange(log *journal.Log) bool {
	effects := map[string][]*journal.Effect{}
	for _, record := range log.Records {
		if record.Effect != nil {
			effects[record.Effect.Target] = append(effects[record.Effect.Target], record.Effect)
		}
	}

	for _, ofTarget := range effects {
		first := ofTarget[0]
		last := ofTarget[len(ofTarget)-1]
		hasOldContent := first.Before != "" && last.Before != first.Before && last.After == first.Before
		isGoneAgain := first.Was.Kind == host.Nothing && last.Name == "file_remove"
		isRestored := last.Error == "" && (hasOldContent || isGoneAgain)
		if !isRestored {
			return false
		}
	}
	return len(log.Damage) == 0
}

// checkEntry returns the entry of a saved check with the manual edits that it was the first to see.
func (s State) checkEntry(summary journal.Summary, edits []rundiff.Edit) (text.HistoryEntry, error) {
	entry := text.HistoryEntry{Summary: summary}
	report, err := journal.ReadCheck(FS(), string(s), summary.RunID)
	if err != nil {
		return entry, err
	}
	entry.Revision = report.Catalog.Revision
	for _, edit := range edits {
		if edit.Run != summary.RunID {
			continue
		}
		change := text.HistoryChange{Resource: edit.Resource, Edit: true}
		at := slices.IndexFunc(report.Items, func(it drift.Item) bool { return it.Resource.ID == edit.Resource })
		if at >= 0 {
			change.Paths = declaredPaths(report.Items[at])
		}
		entry.Changed = append(entry.Changed, change)
	}
	return entry, nil
}
