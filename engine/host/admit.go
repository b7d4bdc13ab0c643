package host

import (
	"bytes"
	"context"
	"io"
	"path"

	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// Downloads, checkouts and archives do not go through changeFiles, so these functions give them the tests and warnings of other files.

// replaceTested replaces the target of an effect with what get writes, unless that breaks a service which reads it.
func (w *Writer) replaceTested(ctx context.Context, e Effect, owner files.Owner, get func(io.Writer) error) error {
	c := &change{Effect: e, file: &fileChange{content: true}}
	isRead := len(w.r.readers.TestsOf(ctx, []readers.Touched{{Path: path.Clean(e.Target), Resource: e.Resource}})) > 0
	c.err = w.tree.ReplaceFrom(e.Target, owner, func(to io.Writer) error {
		content := heldContent{to: to, isReleased: !isRead}
		err := get(&content)
		if err != nil {
			return err
		}
		if content.isReleased {
			return w.markLoadDue(ctx, c)
		}
		err = w.admit(ctx, c, readers.PathChange{Path: e.Target, Kind: fsys.KindFile, Content: content.held.Bytes(), Mode: owner.Mode, UID: owner.UID, GID: owner.GID})
		if err != nil {
			return err
		}
		return content.release()
	})
	return c.err
}

// removeTested removes the file that is the target of an effect, unless that breaks a service which reads it.
func (w *Writer) removeTested(ctx context.Context, e Effect) error {
	c := &change{Effect: e, file: &fileChange{content: true}}
	if c.err = w.admit(ctx, c, readers.PathChange{Path: e.Target}); c.err == nil {
		c.err = w.tree.Remove(e.Target)
	}
	return c.err
}

func (w *Writer) admit(ctx context.Context, c *change, becomes readers.PathChange) error {
	err := w.testAtOnce(ctx, []*change{c}, []readers.PathChange{becomes})
	if err != nil {
		return err
	}
	return w.markLoadDue(ctx, c)
}

func (w *Writer) markLoadDue(ctx context.Context, c *change) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.markLoadsDue(ctx, []*change{c})
}

// heldContent keeps a download in memory, unless it is larger than a configuration file can be. So the temporary file is empty while a
// service is tested, which matters for programs that read every file in a directory, such as logrotate.
type heldContent struct {
	to         io.Writer
	held       bytes.Buffer
	isReleased bool
}

func (h *heldContent) Write(p []byte) (int, error) {
	isSmall := !h.isReleased && h.held.Len()+len(p) <= drift.MaxContentSize
	if isSmall {
		return h.held.Write(p)
	}
	err := h.release()
	if err != nil {
		return 0, err
	}
	return h.to.Write(p)
}

func (h *heldContent) release() error {
	h.isReleased = true
	_, err := h.held.WriteTo(h.to)
	return err
}

// admitTree returns a function that refuses the changes of an effect if they break a service, and records which loads they make due.
func (w *Writer) admitTree(ctx context.Context, e Effect) unpack.Admit {
	return func(pending []unpack.Pending) error {
		var changes []*change
		for _, p := range pending {
			if p.Kind != fsys.KindDirectory {
				changes = append(changes, &change{Effect: Effect{Resource: e.Resource, Target: p.Path}, file: &fileChange{content: true, inTree: true}})
			}
		}
		if tests := w.r.readers.TestsOf(ctx, touchedBy(changes)); len(tests) > 0 {
			paths, err := w.r.readers.PreviewOfTree(pending, tests)
			if err != nil {
				return err
			}
			err = w.testAtOnce(ctx, changes, paths)
			if err != nil {
				return err
			}
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.markLoadsDue(ctx, changes)
	}
}

// testRemovalOfTree returns an error if a service needs something in the target of an effect.
func (w *Writer) testRemovalOfTree(ctx context.Context, e Effect) error {
	return w.testAtOnce(ctx, []*change{{Effect: e, file: &fileChange{final: true}}}, nil)
}

// testAtOnce is testReaders for changes that are in no group. It passes their notes on to the outcome of the action.
func (w *Writer) testAtOnce(ctx context.Context, changes []*change, paths []readers.PathChange) error {
	_, err := w.testReaders(ctx, changes, w.r.readers.TestsOf(ctx, touchedBy(changes)), paths)
	g, hasOutcome := ctx.Value(notesKey{}).(*Group)
	for _, c := range changes {
		if hasOutcome && c.note != "" {
			g.ended = append(g.ended, &change{Effect: c.Effect, note: c.note})
		}
	}
	return err
}
