package undo

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

// This file tells the manual edits that an undo discards from the changes of later runs.

// timeline is what a run and the later ones have done to one path or package, oldest first.
type timeline []*thing

// edited returns Result.Edited for the things that the undo of a run takes back.
func (a Applied) edited(f *facts, log *journal.Log, things []*thing, unchanged Unchanged) (names []string) {
	later := sync.OnceValue(func() map[string]timeline { return a.historiesAfter(f, log.RunID) })
	for _, t := range things {
		isReplaced := t.isFormer || t.changesKind
		if isReplaced || !(timeline{t}).isEdited(unchanged) {
			continue
		}
		if append(timeline{t}, later()[t.place()]...).isEdited(unchanged) {
			names = append(names, strings.TrimPrefix(t.String(), "file "))
		}
	}
	return names
}

// historiesAfter returns what the runs after one have changed, by thing.place.
func (a Applied) historiesAfter(f *facts, run string) map[string]timeline {
	histories := map[string]timeline{}
	ids, _ := journal.Applies(f.system, a.StateDir) // a run that cannot be read explains no change
	for _, id := range ids {
		if id <= run {
			continue
		}
		log, err := journal.Read(f.system, a.StateDir, id)
		if err != nil || log.Start == nil {
			continue
		}

		for _, t := range f.thingsOf(log, a.Types(), false, &Result{}) {
			t.byUndo = log.Start.Origin.Undoes >= run // one that goes further back is like an apply
			histories[t.place()] = append(histories[t.place()], t)
		}
	}
	return histories
}

// isEdited reports whether the host has a state that is neither the one before the history, nor one
// that its runs have made.
func (h timeline) isEdited(unchanged Unchanged) bool {
	first, last := h[0], h[len(h)-1]
	switch {
	case first.Kind == drift.Package: // an update is no reason to keep one that the run has installed
		return !first.isNew() && last.changedSince(unchanged)
	case !first.Kind.IsPath() || len(first.Effects) == 0:
		return false
	}
	return h.hasOtherContent(unchanged) || h.hasOtherAttributes()
}

func (h timeline) hasOtherContent(unchanged Unchanged) bool {
	first, last := h[0], h[len(h)-1]
	if first.Kind != drift.File || !first.content {
		return false
	}

	for _, digest := range h.ownContents() {
		isSame, err := unchanged(first.Name, digest)
		if err != nil { // it may be too large for a digest
			return !first.isAsBefore(unchanged) && first.on.hasNewerFile(first.Name, last.at.Add(time.Millisecond))
		}
		if isSame {
			return false
		}
	}
	return !first.isAsBefore(unchanged)
}

// ownContents returns the digests of the contents that have no manual edit. A run that changes only
// a part of an edited file keeps the edit, and an undo may bring one back.
func (h timeline) ownContents() []string {
	own := []string{h[0].after}
	for _, t := range h[1:] {
		isWhole := t.traits != nil && t.Kind.IsPath() && !t.traits.Shared && !t.byUndo && !t.failed && !t.takenBack
		continuesOwn := !t.byUndo && (slices.Contains(own, t.OldContent()) || t.OldContent() == h[0].OldContent())
		if t.content && (isWhole || continuesOwn) {
			own = append(own, t.after)
		}
	}
	return own
}

// hasOtherAttributes reports whether a path has a mode or an owner, or a link a target, that it had
// not before, and that no run has declared.
func (h timeline) hasOtherAttributes() bool {
	first, was := h[0], h[0].Effects[0].Was
	now, err := first.on.tree().StatUnchecked(first.Name)
	if err != nil || slices.ContainsFunc(h, (*thing).hidesAttributes) {
		return false
	}

	declares := func(matches func(*drift.Resource) bool) bool {
		return slices.ContainsFunc(h, func(t *thing) bool { return matches(t.resource()) })
	}
	if now.Kind == fsys.KindSymlink && first.content {
		hasTarget := func(r *drift.Resource) bool { return r.LinkTarget() == now.Target }
		return now.Target != was.Target && !declares(hasTarget)
	}
	if !now.Exists || now.Kind != was.Kind || now.Kind == fsys.KindSymlink {
		return false
	}

	hasMode := func(r *drift.Resource) bool { return isMode(r.Text("mode"), now.Mode) }
	hasOwner := func(r *drift.Resource) bool { return mayName(r.Text("owner"), now.UID, first.on.userID) }
	hasGroup := func(r *drift.Resource) bool { return mayName(r.Text("group"), now.GID, first.on.groupID) }
	switch {
	case !isMode(was.Mode, now.Mode) && !declares(hasMode):
		return true
	case now.UID != was.UID && !declares(hasOwner):
		return true
	}
	return now.GID != was.GID && !declares(hasGroup)
}

// hidesAttributes reports whether the declaration of a thing does not show the mode and the owner
// that its run has set. That holds for the file of an SSH key, and for one whose line has changed
// before another resource has set them.
func (t *thing) hidesAttributes() bool {
	if t.Declared == nil {
		return true
	}

	setsAttribute := func(e host.Effect) bool { return e.Name == "file_mode" || e.Name == "file_owner" }
	return t.traits != nil && t.traits.Shared && slices.ContainsFunc(t.Effects, setsAttribute)
}

// isMode reports whether a text has the permissions of a mode. A directory inherits other bits.
func isMode(text string, mode uint32) bool {
	parsed, err := strconv.ParseUint(text, 8, 32)
	return err == nil && uint32(parsed)&0o777 == mode&0o777
}

// mayName reports whether a declared owner or group may have an ID. A name for which idOf has none
// may be that of a directory service.
func mayName(declared string, id uint32, idOf func(string) string) bool {
	if _, err := strconv.Atoi(declared); err == nil {
		return declared == fmt.Sprint(id)
	}
	isName := declared != "" && declared != "keep"
	return isName && (idOf(declared) == "" || idOf(declared) == fmt.Sprint(id))
}
