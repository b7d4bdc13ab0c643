package host

import (
	"bytes"
	"context"
	"io"
	"path"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
)

// A download does not go through changeFiles, so these functions give it the tests and warnings of other files.

// replaceTested replaces the target of an effect with what get writes, unless that breaks a service which reads it.
func (w *Writer) replaceTested(ctx context.Context, e Effect, owner files.Owner, get func(io.Writer) error) error {
	c := &change{Effect: e, file: &fileChange{content: true}}
	isRead := len(w.r.readingsOf(ctx, []touchedPath{{path: path.Clean(e.Target), resource: e.Resource}})) > 0
	c.err = w.tree.ReplaceFrom(e.Target, owner, func(to io.Writer) error {
		var content smallContent
		if isRead {
			to = io.MultiWriter(to, &content)
		}
		if err := get(to); err != nil {
			return err
		}
		if !isRead || content.tooLarge {
			return w.markLoadDue(ctx, c)
		}
		return w.admit(ctx, c, PathChange{Path: e.Target, Kind: fsys.KindFile, Content: content.kept.Bytes(), Mode: owner.Mode, UID: owner.UID, GID: owner.GID})
	})
	return c.err
}

// removeTested removes the file that is the target of an effect, unless that breaks a service which reads it.
func (w *Writer) removeTested(ctx context.Context, e Effect) error {
	c := &change{Effect: e, file: &fileChange{content: true}}
	if c.err = w.admit(ctx, c, PathChange{Path: e.Target}); c.err == nil {
		c.err = w.tree.Remove(e.Target)
	}
	return c.err
}

func (w *Writer) admit(ctx context.Context, c *change, becomes PathChange) error {
	if _, err := w.testReaders(ctx, []*change{c}, []PathChange{becomes}); err != nil {
		return err
	}
	return w.markLoadDue(ctx, c)
}

func (w *Writer) markLoadDue(ctx context.Context, c *change) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.markLoadsDue(ctx, []*change{c})
}

// smallContent keeps what is written to it, unless that is more than a configuration file can be.
type smallContent struct {
	kept     bytes.Buffer
	tooLarge bool
}

func (s *smallContent) Write(p []byte) (int, error) {
	s.tooLarge = s.tooLarge || s.kept.Len()+len(p) > drift.MaxContentSize
	if s.tooLarge {
		return len(p), nil
	}
	return s.kept.Write(p)
}
