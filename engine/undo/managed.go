package undo

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/machine"
	"gyrum.ai/internal/util/canonical"
)

// key returns what a cleanup knows the thing by. A key or a line that took the place of another one is another thing, even if the
// resource is the same.
func (t *thing) key() string {
	if t.Kind == drift.Package {
		return strings.TrimSuffix(t.Name, ":"+machine.Arch())
	}
	if t.Kind.IsPath() && !t.isFormer {
		return t.on.realPath(t.Name) // the manifest may have spelled it otherwise in another run
	}
	if t.Kind == "" && t.traits != nil && t.traits.Render == drift.RenderLines {
		return baseline.KeyOf(t.builtIn())
	}
	if parts := host.PartsOf(t.resource()); t.Kind == "" && len(parts) > 0 {
		return parts[0]
	}
	return t.Name
}

// managed returns what the runs changed. It notes for each thing whether gyrum created it, and whether it has removed it.
func (f *facts) managed(logs []*journal.Log, types []drift.Type) []*thing {
	var order, sshKeys []string
	known := map[string]*thing{}
	undone := undoneRuns(logs)
	for _, log := range logs {
		f.noteRemovedDirectories(log)
	}

	for _, log := range logs {
		for _, t := range f.thingsOf(log, types, true, &Result{}) {
			key := t.indexKey()
			state := t.resource().Text("state")
			isPart := t.isKey() || t.resource().Traits().Shared
			isRemovedPart := isPart && state == "absent" && (t.Kind == "" || t.pruned)
			if isRemovedPart && undone[log.RunID] {
				continue // an undo brings a key or a setting back with its file, so no later record has it
			}
			isSwitchedOff := state == "stopped" && !t.isProject() && string(canonical.Members(t.Declared).Get("enabled")) != "true"
			t.gone = state == "absent" || isSwitchedOff || t.Declared == nil // only_declared removes what nobody declares
			if t.gone && t.failed {
				continue // it may be as the earlier runs have left it, which the host shows
			}
			if known[key] == nil {
				order = append(order, key)
			}
			if t.isKey() && !slices.Contains(sshKeys, key) {
				sshKeys = append(sshKeys, key)
			}
			if IsUndo(log) && t.Kind == drift.File && t.content {
				forgetKeys(known, sshKeys, t)
			}
			if t.pruned && !isPart {
				t.after = t.OldContent() // it was judged to be gyrum's, also if it is a kept edit
			}
			t.earlier, t.byUndo = known[key], IsUndo(log) || takesBack(log) != ""
			t.follow(t.earlierOfItsKind(), t.byUndo)
			if t.pruned && t.Kind == drift.File && t.traits.Shared {
				t.gone = !t.created // only a line has gone, and a file that gyrum created goes with its last one
			}
			known[key] = t
		}
	}
	var things []*thing
	for _, key := range order {
		things = append(things, known[key])
	}
	return things
}

// undoneRuns returns the runs whose edits of shared files an undo may have reverted. Those are the
// run that it undoes, if only its pruning, and all runs since.
func undoneRuns(logs []*journal.Log) map[string]bool {
	undone := map[string]bool{}
	oldest := "" // that a later run takes back
	for _, log := range slices.Backward(logs) {
		undone[log.RunID] = oldest != "" && oldest <= log.RunID
		run := takesBack(log)
		if run != "" {
			oldest = min(cmp.Or(oldest, run), run)
		}
	}
	return undone
}

// takesBack returns the run that another one undoes, or whose pruning it takes back. It returns "" for all other runs.
func takesBack(log *journal.Log) string {
	if log.Start == nil {
		return ""
	}
	return cmp.Or(log.Start.Origin.Undoes, log.Start.Origin.Returns)
}

// forgetKeys notes that an undo brought back a file with SSH keys as it was before gyrum wrote some of them. If they are there again, they
// are somebody's own.
func forgetKeys(known map[string]*thing, order []string, file *thing) {
	undone := false
	for _, key := range order {
		if k := known[key]; k != nil && k.Kind == "" && k.keyFile() != "" && k.on.realPath(k.keyFile()) == k.on.realPath(file.Name) {
			undone = undone || k.OldContent() == file.after
			k.gone = k.gone || undone
		}
	}
}

// follow notes whether gyrum created the thing. was is what the run before left of it, and nil if there is none.
func (t *thing) follow(was *thing, undo bool) {
	isNew := t.isNew()
	if t.declaredAs == "" && was != nil {
		t.declaredAs, t.declaredID = was.declaredAs, was.declaredID
	}
	if undo && was != nil && was.strategy == drift.Never {
		t.strategy = drift.Never // an undo declares it with a built-in type
	}
	switch {
	case undo && isNew: // it also brings back what was there before gyrum
		t.created = was != nil && was.created
		t.hasForeignContent = t.content && !was.hasLeftContent(t.after)
	case was == nil || was.gone || isNew && (t.Kind.IsPath() || t.Kind == "") && !t.wasAbsent():
		t.created = isNew
	default:
		switch {
		case !t.content:
			t.hasForeignContent = was.hasForeignContent
		case undo:
			t.hasForeignContent = !was.hasLeftContent(t.after)
		case t.failed || t.traits != nil && t.traits.Shared: // what was there has stayed
			t.hasForeignContent = !was.hasLeftContent(t.OldContent())
		}
		t.created, t.Effects, t.Observed = was.created, was.Effects, was.Observed
		if t.content = t.content || was.content; t.after == "" {
			t.after = was.after
		}
	}
}

// hasLeftContent reports whether this run or an earlier one has left a file with a content, all of which gyrum has written. t may be nil.
func (t *thing) hasLeftContent(digest string) bool {
	return t != nil && (t.after == digest && !t.hasForeignContent || t.earlier.hasLeftContent(digest))
}

// isNew reports whether the thing did not exist before its first effect. A unit counts as new if it was neither running nor enabled.
func (t *thing) isNew() bool {
	switch t.Kind {
	case drift.File, drift.Directory:
		return len(t.Effects) > 0 && t.Effects[0].Was.Kind == host.Nothing
	case "", drift.User, drift.AccountGroup:
		return string(t.Observed) == "null" || t.wasAbsent()
	}
	var was struct{ Installed, Active, Enabled bool }
	return json.Unmarshal(t.Observed, &was) == nil && !was.Installed && !was.Active && !was.Enabled
}
