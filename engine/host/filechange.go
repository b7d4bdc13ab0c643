package host

import (
	"context"
	"errors"
	"fmt"
	"path"
	"runtime"
	"slices"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/format"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// moment is when a change of the file system happens within its group.
type moment int

const (
	// inTurn is for what has no new content: it happens when the changes before it have happened.
	inTurn moment = iota
	// staged is for files and links: they are written beside their places, and take them in turn.
	staged
	// atOnce is for folders: others of the group are written into them. If the group is dropped, they are removed.
	atOnce
)

// fileChange is a change of the file system.
type fileChange struct {
	when moment
	// content is set if the path gets another content. The digest of the old one is recorded, and units may need a reload.
	content bool
	// write makes the change on a tree. It can set the digest of the new content in the effect.
	write func(ctx context.Context, e *Effect, t files.WriteTree) error
	// edit is set instead of write for a change that edits what the file holds. mergeEdits then sets write or with.
	edit *format.Edit
	// final is set if the old state is not recorded, so that an undo can bring it back only until the change is confirmed.
	final bool
	// inTree is set for a file of a checkout or an archive, which cannot be taken back by itself.
	inTree bool
	// access is set if only the mode or the ownership changes.
	access *accessChange
	// restores is set if the change puts back what a validator refused to replace. It is not validated.
	restores bool
	// isUnrelated is set if a test has refused the change's group, and does not read its path.
	isUnrelated bool
	// makes is set if an edit makes a missing file, with this owner and mode.
	makes *files.Owner
	// with is the change that writes this one's edit too.
	with *change
	// still fails if an edited file holds something else by now.
	still func() error
	// found receives what is at the path, before write is called. It may be nil.
	found *files.Stat

	staged *files.Staged
}

// changeFile passes a change of the file system on to the group.
func (w *Writer) changeFile(ctx context.Context, e Effect, f fileChange) (done, error) {
	groupOf(ctx).add(drift.BatchFiles, &change{Effect: e, file: &f})
	return done{}, nil
}

// on returns a fileChange.write that needs nothing but the tree.
func on(change func(t files.WriteTree) error) func(context.Context, *Effect, files.WriteTree) error {
	return func(_ context.Context, _ *Effect, t files.WriteTree) error { return change(t) }
}

// changeFiles makes changes of the file system together. New files are written beside their places and synced once. Only then
// the changes happen, in their order, and are synced once again.
func (w *Writer) changeFiles(ctx context.Context, changes []*change) {
	// Another role that runs at the same time may edit a file whose mode or owner changes here.
	if slices.ContainsFunc(changes, func(c *change) bool { return c.file.edit != nil || !c.file.content }) {
		w.editing <- struct{}{}
		defer func() { <-w.editing }()
		w.mergeEdits(changes)
	}
	batch := w.tree.Batch(len(changes))
	defer batch.Close()
	w.stageFiles(ctx, batch, changes)

	var tests []*readers.Test
	var looking sync.WaitGroup // while the disk works
	edits, _ := editsOf(changes)
	looking.Go(func() { tests = w.r.readers.TestsOf(ctx, touchedBy(changes)) })
	looking.Go(func() { w.readers.Foresee(ctx, edits) })
	err := batch.Sync()
	looking.Wait()
	if err != nil {
		w.dropFiles(batch, changes, err)
		return
	}

	refused, err := w.validateFiles(ctx, changes, tests)
	var unvalidated []inPlace
	if errors.Is(err, ErrNoPreview) {
		unvalidated, err = w.prepareInPlace(ctx, changes)
	}
	if err != nil {
		for _, c := range slices.Backward(changes) {
			dropped := readers.Dropped{With: refused.Resource, IsUnrelated: c.file.isUnrelated}
			w.dropFiles(batch, []*change{c}, fault.New(fault.Invalid, "%w", dropped))
		}
		refused.err = err
		return
	}

	var waiting []*change
	for _, role := range unvalidated {
		waiting = append(waiting, role.removals...)
	}
	isWaiting := func(c *change) bool { return slices.Contains(waiting, c) }
	w.makeChanges(ctx, batch, slices.DeleteFunc(slices.Clone(changes), isWaiting))
	for _, role := range slices.Backward(unvalidated) {
		role.validate(ctx)
	}
	if len(waiting) > 0 {
		w.makeChanges(ctx, batch, waiting)
	}
	w.loadChanges(ctx, changes)
}

// makeChanges has staged changes happen, and records them.
func (w *Writer) makeChanges(ctx context.Context, batch *files.Batch, changes []*change) {
	var begun, made []*change
	eachPossible(changes, func(c *change) {
		if c.file.when != atOnce {
			begun = append(begun, c)
		} else {
			made = append(made, c)
		}
	})
	if err := w.beginEffects(begun); err != nil {
		w.dropFiles(batch, begun, err)
		begun = nil
	}
	w.commitFiles(ctx, batch, begun, made)
	if err := batch.Sync(); err != nil {
		for _, c := range changes {
			c.err = errors.Join(c.err, err)
		}
	}
	w.endEffects(begun)
}

// filesInShare is how many files are worth another goroutine.
const filesInShare = 32

// stageFiles does what can be done before the turn of each change. Many files are shared out to the processors.
func (w *Writer) stageFiles(ctx context.Context, batch *files.Batch, changes []*change) {
	stage := func(batch *files.Batch, changes []*change) {
		own := batch.FixedTree() // for copies of what is replaced
		own.Fence, own.Label = w.own.Fence, nil
		eachPossible(changes, func(c *change) { c.err = w.stageFile(ctx, batch, own, c) })
	}
	mayNeedOther := func(c *change) bool {
		removesOneFile := c.Name == "file_remove" && !c.file.final
		return (c.file.when != staged && !removesOneFile) || c.file.with != nil
	}
	if slices.ContainsFunc(changes, mayNeedOther) {
		stage(batch, changes)
		return
	}
	size := max(filesInShare, 1+(len(changes)-1)/runtime.GOMAXPROCS(0))
	var running sync.WaitGroup
	for len(changes) > 0 {
		end := min(size, len(changes))
		for end < len(changes) && changes[end].Resource == changes[end-1].Resource {
			end++
		}
		part, own := changes[:end], batch
		if changes = changes[end:]; len(changes) > 0 {
			own = batch.Share()
		}
		running.Go(func() { stage(own, part) })
	}
	running.Wait()
}

// commitFiles has the changes happen. Nobody runs a daemon-reload meanwhile. made are the directories that exist already.
func (w *Writer) commitFiles(ctx context.Context, batch *files.Batch, changes, made []*change) {
	w.mu.Lock()
	defer w.mu.Unlock()
	end, err := w.markReloads(changes)
	if err == nil {
		err = w.markLoadsDue(ctx, changes)
	}
	if err == nil {
		var withdraw func()
		withdraw, err = w.logInputs(ctx, slices.Concat(made, changes))
		defer withdraw()
	}
	for _, c := range made {
		c.err = err
	}
	tree, removing := batch.Tree(), false
	for _, c := range changes {
		// Removing a regular file changes no other path, so consecutive removals open their directory once.
		if removes := c.Name == "file_remove" && c.Was.Kind == fsys.KindFile; removes && !removing {
			tree, removing = batch.FixedTree(), true
		} else if !removes {
			tree, removing = batch.Tree(), false
		}
		switch {
		case err != nil && c.file.staged != nil:
			c.err = errors.Join(err, c.file.staged.Drop())
		case err != nil:
			c.err = err
		default:
			w.keepSealed(c, sealedSuffix)
			c.err = c.file.commit(ctx, &c.Effect, tree)
		}
	}
	end(ctx)
}

// eachPossible calls do for each change that has not failed, if no earlier change of the same resource has.
func eachPossible(changes []*change, do func(*change)) {
	failed := map[string]bool{}
	for _, c := range changes {
		if c.err == nil && !failed[c.Resource] {
			do(c)
		}
		if c.err != nil {
			failed[c.Resource] = true
		}
	}
}

// stageFile does what can be done before the change's turn.
func (w *Writer) stageFile(ctx context.Context, batch *files.Batch, own files.WriteTree, c *change) error {
	f := c.file
	if f.with != nil {
		c.Before, c.After, c.Was = f.with.Before, f.with.After, f.with.Was
		return f.with.err
	}
	s, err := w.r.tree.Stat(c.Target)
	if f.found != nil {
		*f.found = s
	}
	switch {
	case err != nil && f.content:
		return err
	case err != nil: // the old state is unknown, so an undo cannot restore it
	case !s.Exists:
		c.Was.Kind = Nothing
	default:
		// An undo does not trust a set-id program that another user has owned, so it needs the content to restore one, such as sudo.
		givesProgramAway := w.r.cfg.Unconfirmed && c.Name == "file_owner" && s.Kind == fsys.KindFile && s.Mode&0o6000 != 0
		var old *oldFile
		if f.content || givesProgramAway {
			if old = w.readOld(c.Target, s); old != nil {
				c.Before = old.digest
			} else if c.Before, err = w.digestOfFound(c.Target, s); err != nil {
				return err
			}
			err = w.keepContent(own, c.Target, s, c.Before, old)
			if err != nil {
				return err
			}
		}
		if givesProgramAway && !f.content {
			c.After = c.Before
		}
		switch {
		case f.final:
			w.keepTree(c.Effect)
		case old != nil:
			c.Was = old.place
		default:
			c.Was = w.placeOf(c.Target, s, c.Before)
		}
	}
	switch f.when {
	case staged:
		f.staged, err = batch.Stage(c.Target, func(t files.WriteTree) error { return f.write(ctx, &c.Effect, t) })
		return err
	case atOnce:
		return w.effect(c.Effect, func() error { return f.write(ctx, &c.Effect, batch.Tree()) })
	}
	return nil
}

// commit makes the change, or has what was staged take its place.
func (f *fileChange) commit(ctx context.Context, e *Effect, tree files.WriteTree) error {
	if f.with != nil {
		return f.with.err
	}
	if f.still != nil {
		if err := f.still(); err != nil {
			return errors.Join(err, f.staged.Drop())
		}
	}
	if f.staged != nil {
		return f.staged.Commit()
	}
	return f.write(ctx, e, tree)
}

// dropFiles removes everything that was staged. Every change fails with why.
func (w *Writer) dropFiles(batch *files.Batch, changes []*change, why error) {
	for _, c := range slices.Backward(changes) {
		if c.err != nil {
			continue
		}
		c.err = why
		if c.file.staged != nil {
			c.err = errors.Join(why, c.file.staged.Drop())
		} else if c.file.when == atOnce {
			undo := Effect{Resource: c.Resource, Name: "directory_remove", Target: c.Target}
			c.err = errors.Join(why, w.effect(undo, func() error { return batch.Tree().RemoveDirectory(c.Target) }))
		}
	}
}

// markReloads writes the unit files among the changes into the mark file, before they change. end removes the marks of those that
// did not change. The caller holds mu, so that no reload takes a mark away too early.
func (w *Writer) markReloads(changes []*change) (end func(ctx context.Context), err error) {
	var units []*change
	for _, c := range changes {
		if w.needsReload(c) {
			units = append(units, c)
		}
	}
	if len(units) == 0 {
		return func(context.Context) {}, nil
	}
	before, err := w.readMark()
	if marks := withMarks(before, units); err == nil && len(marks) > len(before) {
		err = w.writeMark(marks)
	}
	if err != nil {
		return func(context.Context) {}, fmt.Errorf("marking the reload that %s makes due: %w", units[0].Target, err)
	}
	return func(ctx context.Context) {
		defer w.r.cfg.Units.Forget()
		changed := slices.DeleteFunc(slices.Clone(units), func(c *change) bool {
			if c.err == nil {
				return false
			}
			now, err := w.digestAt(c.Target)
			return err == nil && now == c.Before // no reload is necessary
		})
		if len(changed) < len(units) && ctx.Err() == nil {
			_ = w.writeMark(withMarks(before, changed))
		}
	}, nil
}

// withMarks returns the entries of the mark file with those for the changes.
func withMarks(before []unitChange, units []*change) []unitChange {
	marks := slices.Clone(before)
	for _, c := range units {
		if m := (unitChange{path.Clean(c.Target), c.Resource}); !slices.Contains(marks, m) {
			marks = append(marks, m)
		}
	}
	return marks
}
