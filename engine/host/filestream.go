package host

import (
	"errors"
	"io"
	"path"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
)

// streamAbove is the size above which a declared content is not held in memory.
const streamAbove = 1 << 20

// streamed returns the content of a resource if it is too large for memory: a source, or a private copy that an undo restores.
// For a copy, the digest is not known. It returns nil for any other resource.
func (r *Reader) streamed(res *drift.Resource) *drift.Content {
	if res == nil {
		return nil
	}
	if res.Content != nil && res.Content.Stream != nil && res.Content.Size > streamAbove {
		return res.Content
	}
	ref, ok := res.Secrets["content"]
	if !ok || !r.isKept(ref) {
		return nil
	}
	digest := "hmac-sha256:" + path.Base(ref.Name)
	s, err := r.own.Stat(copyPath(r.own, r.cfg.StateDir, digest))
	if err != nil || s.Size <= streamAbove || s.UID != r.cfg.Self || s.Mode&0o077 != 0 {
		return nil
	}
	stream := func(w io.Writer) error { return CopyContent(r.own.FS, r.cfg.StateDir, "", digest, w) }
	return &drift.Content{Size: s.Size, Stream: stream}
}

// compareLimit returns the size up to which the file with these names is read. Only a large declared content raises it, so that the
// owner of a small managed file cannot make checks expensive.
func (r *Reader) compareLimit(paths ...string) int64 {
	for _, p := range paths {
		if r.streamed(r.byPath[path.Clean(p)]) != nil {
			return drift.MaxContentSize
		}
	}
	return files.MaxContent
}

// streamMatches compares the regular file at a path with a streamed content.
func (r *Reader) streamMatches(p string, c *drift.Content) (matchReply, error) {
	plain, keyed, err := r.digestOf(false, func(w io.Writer) error {
		_, _, err := r.tree.Copy(p, w, drift.MaxContentSize)
		return err
	})
	want := "sha256:" + c.SHA256
	if err == nil && c.SHA256 == "" {
		want, _, err = r.digestOf(false, c.Stream)
	}
	if errors.Is(err, files.ErrTooLarge) {
		return matchReply{Match: differs}, nil
	}
	return matchReply{matches(plain == want), keyed}, err
}

// replaceStreamed writes a streamed content to the effect's target, and records its digest.
func (w *Writer) replaceStreamed(e *Effect, t files.WriteTree, c *drift.Content, owner files.Owner) error {
	s, err := w.r.tree.Stat(e.Target)
	if err != nil {
		return err
	}
	e.After, _, err = w.r.digestOf(w.r.hides(e.Target, s.Private), func(hash io.Writer) error {
		return t.ReplaceStream(e.Target, owner, func(file io.Writer) error { return c.Stream(io.MultiWriter(file, hash)) })
	})
	return err
}
