package undo

import (
	"path"
	"slices"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

// A path can change its kind within one run. The old and the new object are then two things.

// needsOtherKind reports whether another kind of object is needed at a path than it has.
func (f *facts) needsOtherKind(kinds history.NeededKinds, name string) bool {
	needed := kinds.At(name)
	if needed == "" {
		return false
	}

	is, err := f.tree().Stat(name)
	return err == nil && is.Exists && needed != is.Kind
}

// withoutOtherKinds returns a function like declared, for which an object of the wrong kind is not
// the declared one.
func (f *facts) withoutOtherKinds(
	resources []drift.Resource, declared func(drift.ThingKind, string) bool,
) func(drift.ThingKind, string) bool {
	kinds := history.KindsNeededBy(resources)
	return func(kind drift.ThingKind, name string) bool {
		return declared(kind, name) && !(kind.IsPath() && f.needsOtherKind(kinds, name))
	}
}

// makesWayFor reports whether the thing is a removal, and another resource makes its path again.
func (t *thing) makesWayFor(next *thing) bool {
	isRemoval := t.Kind.IsPath() && t.resource().Text("state") == "absent" && !t.resource().Traits().Shared
	return isRemoval && !t.failed && next.id != t.id && next.resource().Text("state") != "absent"
}

// noteRemovedDirectories remembers the directories that a run has removed and that are symlinks
// now.
func (f *facts) noteRemovedDirectories(log *journal.Log) {
	for _, record := range log.Records {
		e := record.Effect
		isRemoval := e != nil && e.Name == "directory_remove" && e.Phase == "after" && e.Error == ""
		if !isRemoval {
			continue
		}

		dir := path.Clean(e.Target)
		if f.isSymlink(dir) {
			f.removedDirs[dir] = max(f.removedDirs[dir], log.RunID)
		}
	}
}

// wasInRemovedDirectory reports whether a run has seen a path while one of those directories had
// it.
func (f *facts) wasInRemovedDirectory(name, run string) bool {
	for dir, removedBy := range f.removedDirs {
		if run <= removedBy && subpath.Below(name, dir) {
			return true
		}
	}
	return false
}

// isInPlaceOfPruned reports whether the thing is at or below a path that its run has pruned.
func (t *thing) isInPlaceOfPruned(all []*thing) bool {
	return t.Kind.IsPath() && slices.ContainsFunc(all, func(old *thing) bool {
		return old.pruned && old.changesKind && subpath.Within(t.Name, old.Name)
	})
}

// earlierOfItsKind returns what the runs before have left of the thing. A symlink and a file that
// take each other's place have one key, but not one history.
func (t *thing) earlierOfItsKind() *thing {
	isLink := func(t *thing) bool { return t.resource().Traits().Render == drift.RenderSymlink }
	restores := t.changesKind && t.byUndo && !t.gone

	was := t.earlier
	for restores && was != nil && isLink(was) != isLink(t) {
		was = was.earlier
	}
	return was
}

// withoutRedirected returns the things of a run, apart from those in a directory that has since
// been replaced with a symlink. Their undo would reach other files, so it adds them to the result.
func (a Applied) withoutRedirected(f *facts, log *journal.Log, things []*thing, result *Result) []*thing {
	links := a.laterLinks(f, log)
	for _, t := range things {
		if t.Kind == drift.Directory && t.isNew() && !t.changesKind && f.isSymlink(t.Name) {
			links = append(links, t.Name)
		}
	}

	return slices.DeleteFunc(things, func(t *thing) bool {
		at := slices.IndexFunc(links, func(link string) bool { return subpath.Within(t.path(), link) })
		if at >= 0 {
			why := links[at] + " has become a symlink since that run, and gyrum does not follow it"
			result.lose(t, why)
		}
		return at >= 0
	})
}

// laterLinks returns the directories that runs after one have replaced with symlinks.
func (a Applied) laterLinks(f *facts, log *journal.Log) (links []string) {
	ids, _ := journal.Applies(f.system, a.StateDir) // a caller need not have a state directory
	for _, id := range ids {
		if id <= log.RunID {
			continue
		}

		later, err := journal.Read(f.system, a.StateDir, id)
		if err == nil {
			f.noteRemovedDirectories(later)
		}
	}

	for dir, run := range f.removedDirs {
		if run > log.RunID {
			links = append(links, dir)
		}
	}
	return links
}

func (f *facts) isSymlink(name string) bool {
	is, err := f.tree().StatUnchecked(name)
	return err == nil && is.Kind == fsys.KindSymlink
}
