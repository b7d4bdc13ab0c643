package undo

import (
	"path"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/record/unconfirmed"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// thing is something on the host that the run changed.
type thing struct {
	// byUndo is set if an undo changed it last.
	byUndo bool
	on     *facts // of the machine that has it
	host.Changed
	id        string        // of its resource
	typ       string        // caches typeName
	traits    *drift.Traits // of the resource's type; nil if that is unknown
	strategy  string        // drift.Restore, Redeclare or Never
	content   bool          // the run changed its content
	after     string        // the digest of its content when the run left it
	at        time.Time     // when the run ended
	failed    bool          // the last of its effects failed, or did not end
	takenBack bool          // the run has left it as it was, because a postponed test has refused the change
	mustRun   bool          // a reader that starts even if it is down, since a patch may have broken it
	isDown    bool          // a service that the run has brought down; it starts even if nothing that it reads is restored

	changesKind bool // an object of another kind is to take its path, or has had it
	isFormer    bool // it was in a directory that has since become a symlink, so its path leads elsewhere

	unmounted bool              // the run took a file system away from its mount point
	spelled   string            // its path in the manifest, if the thing has another name for it
	spellings map[string]string // those of all things of the run, by their paths

	// Only for a cleanup: whether gyrum created it, whether it has content of somebody else, and whether gyrum removed it again.
	created, hasForeignContent, gone bool
	earlier                          *thing // what the run before left of it
	// declaredAs is the baseline.KeyOf of the resource in the host's own catalog, and declaredID its id. An undo may use another type.
	declaredAs, declaredID string
	pruned                 bool // the run has pruned it
	isAdopted              bool // it stands for an adopted resource, and not for what a run has changed
	losesLogin             bool // it is an account that stays without its login
	losesDefault           bool // it is a locale that stays, and the earlier default returns
}

// builtIn is like resource, but has the id, and no custom traits unless the type is a custom one.
func (t *thing) builtIn() *drift.Resource {
	r := t.resource()
	r.ID, r.View = t.id, t.Declared
	if !t.isCustom() {
		r.CustomTraits = nil
	}
	return r
}

// kind returns the meaning of the thing's type.
func (t *thing) kind() history.Kind { return history.KindOf(t.resource()) }

// thingsOf returns what the run changed, in that order, each thing once. It adds to the result what belongs to nothing. For a cleanup, an
// SSH key is a thing, and not the file that has it.
func (f *facts) thingsOf(log *journal.Log, types []drift.Type, cleanup bool, result *Result) []*thing {
	var things []*thing
	known := map[string]*thing{}
	types = withRecorded(types, log)
	effects := map[int][]*journal.Effect{}
	for _, rec := range log.Records {
		if rec.Effect != nil {
			effects[rec.Effect.Item] = append(effects[rec.Effect.Item], rec.Effect)
		}
	}
	tree := files.Tree{FS: f.system, DirCache: &files.DirCache{}}
	defer tree.DirCache.Forget()
	places := f.placesOf(log, types, tree)
	takenBack := takenBackIn(log)
	f.noteRemovedDirectories(log)
	for i, it := range log.Items {
		if cleanup && it.Role == drift.PatchRole {
			continue // no manifest ever declared a new dependency, such as a kernel
		}
		t := f.thingOf(it, types, cleanup)
		if t.Kind == drift.Unit || t.Kind == drift.Package {
			if before := log.Before(it.Resource.ID); before != nil {
				t.Observed = before // another package of the run may have installed or started it before its own action
			}
		}
		if !cleanup && t.isCustom() && t.strategy == drift.Redeclare {
			t.Observed = stateBefore(log, it)
		}
		for _, e := range effects[i] { // also those of an action that was interrupted
			if e.Name == host.DaemonReload || e.Name == host.ResetFailed {
				continue // there is nothing to take back
			}
			if cleanup && takenBack[e.Target] {
				continue
			}
			changed := t
			if (t.Kind.IsPath() || t.Kind == "" && !cleanup && t.strategy == drift.Restore && path.IsAbs(e.Target)) && path.Clean(e.Target) != path.Clean(t.Name) {
				// A directory of which only declared files are to stay has removed another one, or a key is in the file of a user.
				changed = &thing{on: f, Changed: host.Changed{Kind: drift.File, Name: e.Target}}
			}
			changed = changed.atPlace(e.Target, places[e], cleanup, tree)
			changed.isFormer = places[e] == "" && f.wasInRemovedDirectory(changed.Name, log.RunID)
			key := changed.placeIn(tree)
			if earlier := known[key]; earlier != nil && earlier.makesWayFor(changed) {
				earlier.changesKind = true
				changed.changesKind = true
				delete(known, key)
			}
			if known[key] == nil && e.Phase != "before" {
				result.Impossible = append(result.Impossible, e.Target+": the record of what was there is damaged")
				if changed.Kind.IsPath() {
					result.Unrestored = append(result.Unrestored, e.Target)
				}
				continue
			}
			if known[key] == nil {
				changed.at = log.Records[len(log.Records)-1].Time
				known[key] = changed
				things = append(things, changed)
			}
			known[key].failed = e.Error != "" || e.Phase == "before"
			if !cleanup {
				known[key].takenBack = takenBack[e.Target]
				known[key].pruned = known[key].pruned || it.Pruned != ""
			}
			// What became of a kept entry is not recorded.
			changesContent := (e.Before != "" || e.After != "") && e.Name != unconfirmed.EntryEffect
			if changesContent {
				known[key].after, known[key].content = e.After, true
				if e.Error != "" {
					known[key].after = e.Before // the old content is still there
				}
			}
			if e.Phase == "before" {
				target := e.Target
				if changed.spelled != "" {
					target = places[e]
				}
				known[key].Effects = append(known[key].Effects, host.Effect{Name: e.Name, Target: target, Before: e.Before, Was: e.Was})
			}
		}
	}
	return things
}

// takenBackIn returns the paths that a run has changed and then restored.
func takenBackIn(log *journal.Log) map[string]bool {
	first, takenBack := map[string]*journal.Effect{}, map[string]bool{}
	isSecond := map[string]bool{}
	for _, rec := range log.Records {
		e := rec.Effect
		if e == nil || !path.IsAbs(e.Target) {
			continue
		}
		was := first[e.Target]
		switch {
		case e.Phase == "before" && was == nil:
			first[e.Target] = e
		case e.Phase == "before":
			isSecond[e.Target], takenBack[e.Target] = true, false
		case !isSecond[e.Target] || e.Error != "":
		case was.Was.Kind == host.Nothing:
			takenBack[e.Target] = e.Name == "file_remove" || e.Name == "directory_remove"
		case was.Was.Kind == fsys.KindSymlink:
			takenBack[e.Target] = e.Name == "symlink_make" && was.Name != e.Name
		default:
			takenBack[e.Target] = e.Name == "file_replace" && e.After == was.Before
		}
	}
	return takenBack
}

// place returns one name for a thing, however a resource spells its path. A catalog can declare a path only once.
func (t *thing) place() string { return t.placeIn(t.on.tree()) }

func (t *thing) placeIn(tree files.Tree) string {
	if !t.Kind.IsPath() {
		return t.String()
	}
	if t.isFormer {
		return path.Clean(t.Name)
	}
	return resolve(tree, t.Name)
}

func resolve(tree files.Tree, name string) string {
	if real, err := tree.Resolve(name); err == nil {
		return real
	}
	return path.Clean(name)
}

// String returns what people call the thing.
func (t *thing) String() string {
	if t.Kind == "" {
		return t.Name
	}
	if t.isAdopted { // as the user has named it
		return t.id
	}
	if t.Kind == drift.Directory && t.isDownload() {
		return "download " + t.Name
	}
	return string(t.Kind) + " " + t.Name
}
