package host

import (
	"context"
	"path"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// This file describes the changes of a group to package readers, and stops those that it refuses.

// validateFiles validates the changes of a group before the new files take their places. The directories of the group exist
// already. If a validator refuses, validateFiles returns the first change that concerns it.
// The error wraps ErrNoPreview if a validator has to run on the host itself.
func (w *Writer) validateFiles(
	ctx context.Context, changes []*change, tests []*readers.Test,
) (refused *change, err error) {
	var paths []readers.PathChange
	for _, c := range changes {
		switch {
		case c.err != nil || c.file.when == atOnce || c.file.with != nil || c.file.restores:
		case c.file.staged != nil:
			paths = append(paths, readers.PathChange{Path: c.Target, From: c.file.staged.Waiting()})
		case c.file.content:
			paths = append(paths, readers.PathChange{Path: c.Target}) // it will be removed
		}
	}

	refusals, notes, err := w.readers.Validate(ctx, paths)
	w.addNotes(changes, notes)
	if err == nil && len(refusals) == 0 {
		refusals = w.prepareProjects(ctx, paths)
	}
	switch {
	case err != nil:
		return changes[0], err
	case len(refusals) == 0:
		return w.testReaders(ctx, changes, tests, paths)
	}
	return w.refuseOrPostpone(ctx, changes, refusals)
}

// testReaders runs the tests of the services that read the targets of some changes. paths are the new states of the targets. If a
// test refuses, testReaders returns the first change that concerns it.
func (w *Writer) testReaders(
	ctx context.Context, changes []*change, tests []*readers.Test, paths []readers.PathChange,
) (refused *change, err error) {
	for _, c := range changes {
		if c.err == nil && c.file.final {
			paths = append(paths, readers.PathChange{Path: c.Target})
		}
	}
	paths = append(paths, w.previewOfAccess(changes, tests)...)
	broken, notes, err := w.readers.Test(ctx, tests, paths)
	if err == nil && len(broken) == 0 {
		err = w.readers.NoteOpen(ctx, tests, paths)
	}
	if err != nil {
		return changes[0], err
	}
	w.addNotes(changes, notes)
	if len(broken) == 0 {
		later, _ := ctx.Value(postponedKey{}).(*Postponed)
		return changes[0], later.join(w, changes, tests)
	}
	return w.refuseOrPostpone(ctx, changes, broken)
}

// PassedTests returns the names of the tests and validators that the changes have passed, such as "nginx -t".
func (w *Writer) PassedTests() []string { return w.readers.Passed() }

// addNotes gives each note to the first change that it concerns.
func (w *Writer) addNotes(changes []*change, notes []readers.Note) {
	for _, note := range notes {
		if c := w.firstConcerned(changes, readers.Refusal{Resource: note.Resource, Test: note.Test}); c != nil {
			c.addNote(note.Text)
		}
	}
}

// touchedBy returns the paths that changes write, remove, or give another mode or owner.
func touchedBy(changes []*change) (touched []readers.Touched) {
	for _, c := range changes {
		f := c.file
		isTested := f.final || f.content || f.access != nil
		if c.err != nil || f.restores || f.when == atOnce || !isTested {
			continue
		}
		isTree := f.final || f.access != nil && f.access.isDirectory
		touched = append(touched, readers.Touched{Path: path.Clean(c.Target), Resource: c.Resource, IsTree: isTree, InTree: f.inTree})
	}
	return touched
}

// refuseOrPostpone returns the change that a refusal stops, unless a later action of the plan may answer every refusal.
func (w *Writer) refuseOrPostpone(ctx context.Context, changes []*change, refusals []readers.Refusal) (refused *change, err error) {
	later, _ := ctx.Value(postponedKey{}).(*Postponed)
	first := later.standing(refusals)
	if first == nil {
		return changes[0], later.add(w, changes, refusals)
	}

	for _, c := range changes {
		c.file.isUnrelated = !w.concerns(*first, c)
	}
	return w.firstConcerned(changes, *first), fault.New(fault.Invalid, "%s", outcome.Refused(first.Message()))
}

// concerns reports whether the validator or the test of a refusal checks a change.
func (w *Writer) concerns(r readers.Refusal, c *change) bool {
	return c.err == nil && w.r.readers.Concerns(r, c.Target)
}

// firstConcerned returns the first change that a refusal concerns, or nil.
func (w *Writer) firstConcerned(changes []*change, r readers.Refusal) *change {
	for _, c := range changes {
		if w.concerns(r, c) {
			return c
		}
	}
	return nil
}

func (c *change) addNote(note string) {
	if c.note != "" {
		c.note += "; "
	}
	c.note += note
}

// editsOf returns the edits of the changes that give a path another content, and those changes.
func editsOf(changes []*change) (edits []readers.Edit, editing []*change) {
	for _, c := range changes {
		keepsContent := !c.file.content || c.Before != "" && c.Before == c.After
		if c.err != nil || keepsContent {
			continue
		}
		edit := readers.Edit{Path: path.Clean(c.Target), Resource: c.Resource, IsRemoval: c.Name == "file_remove"}
		if c.file.staged != nil {
			edit.Staged = c.file.staged.Waiting()
		}
		edits = append(edits, edit)
		editing = append(editing, c)
	}
	return edits, editing
}

// markLoadsDue records which loads some changes make due, before they happen. The caller holds mu.
func (w *Writer) markLoadsDue(ctx context.Context, changes []*change) error {
	edits, editing := editsOf(changes)
	doubts, err := w.readers.MarkLoadsDue(ctx, edits)
	if err != nil {
		return err
	}
	for _, doubt := range doubts {
		editing[doubt.Edit].addNote(doubt.Text)
	}
	return nil
}

// loadChanges puts the changes into effect that would otherwise wait for a boot.
func (w *Writer) loadChanges(ctx context.Context, changes []*change) {
	if !w.hasOwnKernel() {
		return
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range changes {
		if c.err != nil {
			continue
		}
		note := w.readers.Load(ctx, path.Clean(c.Target))
		if note != "" {
			c.addNote(note)
		}
	}
}

// accessChange is the new mode and ownership of a path whose content stays. An id of files.Unchanged stays too.
type accessChange struct {
	files.Owner
	isDirectory bool
}

// previewOfAccess returns the new states of the paths that some services read and whose mode or
// ownership changes.
func (w *Writer) previewOfAccess(changes []*change, tests []*readers.Test) []readers.PathChange {
	var paths []readers.PathChange
	for _, c := range changes {
		if c.err != nil || c.file.access == nil || !readers.AnyReads(tests, c.Target) {
			continue
		}
		if becomes, ok := w.withNewAccess(c, changes); ok {
			paths = append(paths, becomes)
		}
	}
	return paths
}

// withNewAccess returns false if the target cannot be read, which the change itself then reports.
func (w *Writer) withNewAccess(c *change, group []*change) (readers.PathChange, bool) {
	s, err := w.r.tree.Stat(c.Target)
	if err != nil || !s.Exists {
		return readers.PathChange{}, false
	}
	to := c.file.access
	becomes := readers.PathChange{Path: c.Target, Kind: s.Kind, Mode: to.Mode, UID: s.UID, GID: s.GID}
	if to.UID != files.Unchanged {
		becomes.UID = to.UID
	}
	if to.GID != files.Unchanged {
		becomes.GID = to.GID
	}
	if s.Kind == fsys.KindDirectory {
		return becomes, true
	}
	source := c.Target
	for _, other := range group { // a line of the same file may change too
		if other.err == nil && other.file.staged != nil && path.Clean(other.Target) == path.Clean(c.Target) {
			source = other.file.staged.Waiting()
		}
	}
	becomes.Content, err = w.r.tree.Read(source, drift.MaxContentSize)
	return becomes, err == nil
}
