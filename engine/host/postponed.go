package host

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/record/outcome"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Postponed holds the validators that could not run because the plan has yet to install them. Their files take their places, since a
// package may need them when it is installed. If a validator refuses later, the old files are restored.
type Postponed struct {
	// Installer returns the id of a pending action that may install a validator, or "".
	Installer func(Refusal) string

	mu      sync.Mutex
	waiting []postponed
}

type postponed struct {
	w *Writer
	// done are the changes that await a validator. restores has the change that reverts each, or nil if another one does.
	done, restores []*change
	// tests are the tests of services that failed with these changes.
	tests []*readers.Test
}

func (p postponed) targets() (paths []string) {
	for _, c := range p.done {
		paths = append(paths, c.Target)
	}
	return paths
}

// takeBack restores the old files of the changes that have happened.
func (p postponed) takeBack(ctx context.Context) (err error) {
	var possible []*change
	for i, restore := range p.restores {
		switch {
		case restore == nil, p.done[i].err != nil:
		case restore.err != nil:
			err = restore.err
		default:
			possible = append(possible, restore)
		}
	}

	(&Group{w: p.w, changes: possible}).perform(ctx)
	for _, restore := range possible {
		err = cmp.Or(restore.err, err)
	}
	return err
}

type postponedKey struct{}

// Context returns a context in which a Writer may postpone validators.
func (p *Postponed) Context(ctx context.Context) context.Context {
	return context.WithValue(ctx, postponedKey{}, p)
}

// standing returns the first refusal that is not merely a validator which has yet to be installed, or nil.
func (p *Postponed) standing(refusals []readers.Refusal) *readers.Refusal {
	for i, r := range refusals {
		if p == nil || !r.MayWait() || p.Installer(r) == "" {
			return &refusals[i]
		}
	}
	return nil
}

// add postpones the validators of the refusals. The changes have not happened yet.
func (p *Postponed) add(w *Writer, changes []*change, refusals []readers.Refusal) error {
	entry := postponed{w: w}
	for _, r := range refusals {
		if r.Test != nil {
			entry.tests = append(entry.tests, r.Test)
		}
	}
	for _, c := range changes {
		i := slices.IndexFunc(refusals, func(r readers.Refusal) bool { return w.concerns(r, c) })
		isAccessOfFile := i >= 0 && refusals[i].Test != nil && c.file.access != nil && !c.file.access.isDirectory
		if i < 0 || !c.file.content && !isAccessOfFile {
			continue
		}
		restore, err := w.restoring(c)
		if err != nil {
			return err
		}
		c.note = "its validator is not installed yet, and runs after " + p.Installer(refusals[i])
		if failed := refusals[i].Test; failed != nil {
			c.note = "the test of " + failed.Service() + " runs again after " + p.Installer(refusals[i])
		}
		entry.done, entry.restores = append(entry.done, c), append(entry.restores, restore)
	}
	p.await(entry)
	return w.readers.MarkUnvalidated(entry.targets(), true)
}

func (p *Postponed) await(entry postponed) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.waiting = append(p.waiting, entry)
}

// join adds some changes to the postponed test of a service that reads them. That test fails already, so it has proved nothing about them.
// p may be nil.
func (p *Postponed) join(w *Writer, changes []*change, tests []*readers.Test) error {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := range p.waiting {
		entry := &p.waiting[i]
		waiting := slices.DeleteFunc(slices.Clone(tests), func(t *readers.Test) bool {
			return !slices.ContainsFunc(entry.tests, func(failed *readers.Test) bool { return failed.Service() == t.Service() })
		})
		for _, c := range changes {
			if c.err != nil || !c.file.content || !readers.AnyReads(waiting, c.Target) {
				continue
			}
			restore, err := w.restoring(c)
			if err != nil {
				return err
			}
			if slices.Contains(entry.targets(), c.Target) {
				restore = nil // the earlier change of the file has the old content
			}
			entry.done, entry.restores = append(entry.done, c), append(entry.restores, restore)
		}
	}
	return nil
}

// restoring returns a change that puts back what is at the target of another one now.
func (w *Writer) restoring(c *change) (*change, error) {
	p := c.Target
	s, err := w.r.tree.Stat(p)
	if err != nil || c.file.with != nil {
		return nil, err
	}
	back := &change{Effect: Effect{Resource: c.Resource, Target: p, After: c.Before}, batch: drift.BatchFiles, file: &fileChange{when: staged, content: true, restores: true}}
	switch {
	case !s.Exists:
		back.Name, back.file.when, back.file.write = "file_remove", inTurn, on(func(t files.WriteTree) error { return t.Remove(p) })
	case s.Kind == fsys.KindSymlink:
		back.Name, back.file.write = "symlink_make", on(func(t files.WriteTree) error { return t.Link(p, s.Target, s.UID, s.GID, true) })
	default:
		content, owner, err := w.r.tree.ReadToEdit(p, drift.MaxContentSize)
		if err != nil {
			return nil, err
		}
		back.Name, back.file.write = "file_replace", on(func(t files.WriteTree) error { return t.Replace(p, content, owner) })
	}
	return back, nil
}

// Run runs the postponed validators of the actions that have ended. It calls refused for each resource whose change it took back. Validators
// that may still be installed stay postponed.
func (p *Postponed) Run(ctx context.Context, ended func(resource string) bool, refused func(resource string, why error)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for i := len(p.waiting) - 1; i >= 0; i-- { // of two edits of one file, the later is reverted first
		entry := p.waiting[i]
		if !slices.ContainsFunc(entry.done, func(c *change) bool { return !ended(c.Resource) }) && p.settle(ctx, entry, refused) {
			p.waiting = slices.Delete(p.waiting, i, i+1)
			_ = entry.w.readers.MarkUnvalidated(entry.targets(), false) // otherwise the validators run once more
		}
	}
}

// settle reports whether the entry's validators have decided.
func (p *Postponed) settle(ctx context.Context, entry postponed, refused func(string, error)) bool {
	w, changed := entry.w, map[string]bool{}
	for i, c := range entry.done {
		if c.err == nil && entry.restores[i] != nil {
			changed[path.Clean(c.Target)] = true
		}
	}
	refusals, err := w.readers.ValidateAgain(ctx, changed)
	if err == nil && len(refusals) == 0 && len(changed) > 0 {
		w.r.CloseFolders()
		refusals, err = w.readers.TestAgain(ctx, entry.tests)
	}
	if first := p.standing(refusals); first != nil {
		err = outcome.LateRefusal(first.Message())
	}
	if err == nil {
		return len(refusals) == 0
	}
	restored := cmp.Or(entry.takeBack(ctx), errors.New("the old files were restored"))
	for _, c := range entry.done {
		if c.err == nil {
			refused(c.Resource, errors.Join(err, restored))
		}
	}
	return true
}
