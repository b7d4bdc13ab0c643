package undo

import (
	"cmp"
	"encoding/json"
	"path"
	"strings"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// The journal has each path as its manifest spells it. If the run changed a symlink or made a bind mount on the way, the undo changes that
// again, and the spelling then leads to another file. So an undo names such a path by the place that the run reached with it.

// maxLinks ends a loop of symlinks.
const maxLinks = 40

// linkReplay follows paths as they led at some moment of a run.
type linkReplay struct {
	tree files.Tree
	// targets has the symlinks that the run changes. A target is "" while there is no link.
	targets map[string]string
	// present caches presentTarget.
	present map[string]string
}

// placesOf returns the places of those effects whose paths led through a symlink that the run changed.
func (f *facts) placesOf(log *journal.Log, types []drift.Type, tree files.Tree) map[*journal.Effect]string {
	tree.Self = f.tree().Self
	replay := linkReplay{tree: tree, targets: map[string]string{}, present: map[string]string{}}
	for _, rec := range log.Records {
		e := rec.Effect
		changesLink := e != nil && e.Phase == "before" && (e.Name == "symlink_make" || e.Was.Kind == fsys.KindSymlink)
		if !changesLink {
			continue
		}
		at := resolve(tree, e.Target)
		if _, known := replay.targets[at]; !known {
			replay.targets[at] = e.Was.Target
		}
	}
	if len(replay.targets) == 0 {
		return nil
	}
	places := map[*journal.Effect]string{}
	begun := map[string]string{} // the place at which the latest effect on each path began
	for _, rec := range log.Records {
		e := rec.Effect
		if e == nil || !path.IsAbs(e.Target) || e.Item < 0 || e.Item >= len(log.Items) {
			continue
		}
		if e.Phase == "before" {
			begun[e.Target] = replay.follow(e.Target)
		}
		places[e] = begun[e.Target]
		if e.Phase != "after" || e.Error != "" {
			continue
		}
		at := resolve(tree, e.Target)
		if _, isLink := replay.targets[at]; isLink {
			replay.targets[at] = f.thingOf(log.Items[e.Item], types, false).resource().LinkTarget()
		}
	}
	return places
}

// follow returns a path without symlinks among its parents, or "" if it leads through none of the replay's links.
func (r linkReplay) follow(name string) string {
	at, rest := "/", strings.Split(path.Clean(name), "/")
	links, isReplayed := 0, false
	for len(rest) > 1 && links <= maxLinks {
		at, rest = path.Join(at, rest[0]), rest[1:]
		if _, isKnown := r.present[at]; !isKnown {
			r.present[at] = r.presentTarget(at)
		}
		target, changes := r.targets[at]
		if !changes {
			target = r.present[at]
		}
		if target == "" {
			continue
		}
		links, isReplayed = links+1, isReplayed || changes
		at, rest = path.Dir(at), append(strings.Split(target, "/"), rest...)
		if path.IsAbs(target) {
			at = "/"
		}
	}
	if !isReplayed || links > maxLinks {
		return ""
	}
	return path.Join(at, rest[0])
}

// presentTarget returns the target of a symlink that an apply would follow now, or "". Any other link stays in the path, so that the
// resource's plugin refuses it.
func (r linkReplay) presentTarget(at string) string {
	is, err := r.tree.Stat(at)
	isOurs := err == nil && is.Target != "" && (is.UID == 0 || is.UID == r.tree.Self)
	if !isOurs {
		return ""
	}
	if _, err := r.tree.Resolve(at + "/x"); err != nil {
		return ""
	}
	return is.Target
}

// path returns the file or directory that the thing is, or "".
func (t *thing) path() string {
	if t.Kind.IsPath() {
		return t.Name
	}
	if kind, name := t.resource().Owned(); kind.IsPath() && t.strategy == drift.Redeclare {
		return name
	}
	return ""
}

// movedTo returns a copy of the thing that has another name for its path.
func (t *thing) movedTo(place string) *thing {
	moved := *t
	moved.spelled = cmp.Or(t.spelled, t.path())
	moved.Name = strings.Replace(t.Name, t.path(), place, 1) // the id of a resource has its path
	if t.Kind.IsPath() {
		moved.Effects = nil
		for _, e := range t.Effects {
			e.Target = place
			moved.Effects = append(moved.Effects, e)
		}
	}
	if declared := fieldsOf(t.Declared); declared["path"] != nil {
		declared["path"] = place
		if declared["id"] == t.Name {
			declared["id"] = moved.Name
		}
		moved.Declared, _ = json.Marshal(declared) // it was decoded from JSON
	}
	return &moved
}

// atPlace returns the thing under the name that it needs if an effect on target reached another place. A cleanup points no link
// elsewhere, so it keeps a spelling that still leads there.
func (t *thing) atPlace(target, place string, cleanup bool, tree files.Tree) *thing {
	inside, isOwn := strings.CutPrefix(path.Clean(target), path.Clean(t.path())) // a checkout has effects on its files
	place = strings.TrimSuffix(place, inside)
	keepsName := place == "" || !isOwn || cleanup && resolve(tree, t.path()) == place
	if keepsName {
		return t
	}
	return t.movedTo(place)
}

// noteSpellings tells the units among the things where the paths are that they may list as inputs.
func noteSpellings(things []*thing) {
	spellings := map[string]string{}
	for _, t := range things {
		if t.spelled != "" {
			spellings[t.path()] = path.Clean(t.spelled)
		}
		t.spellings = spellings
	}
}
