package host

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"io/fs"
	"iter"
	"math"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/record/unconfirmed"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/secret"
)

// A sealed copy lets an undo restore a file with secrets. Its key derives from the host's key and
// from the content that replaced it, if there is one, so the state directory alone does not reveal
// a rotated secret. It consists of the file's path, a NUL and the AES-GCM ciphertext.
const (
	sealedSuffix = ".sealed"
	maxSealed    = placeholder.MaxExpanded
)

func sealer(key secret.Key, successor []byte) cipher.AEAD {
	// The journal has keyed digests of arbitrary contents, so the key must not be one.
	derived, _ := hkdf.Key(sha256.New, successor, key.NewHash().Sum(nil), "gyrum sealed copy", 32) // these fail only for wrong sizes
	block, _ := aes.NewCipher(derived)
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return aead
}

// Seals reports whether the file at a path has or may still have a secret. Its old contents are
// then kept only as sealed copies.
func (r *Reader) Seals(p string) bool { return r.holdsSecret(p) || len(r.hadSecrets(p)) > 0 }

// keepSealed seals the content that a change is about to replace or remove, in a copy with a
// suffix. If the run has changed the file before, it seals the first content again, because an undo
// returns to that one. The caller holds mu.
func (w *Writer) keepSealed(c *change, suffix string) {
	if !c.file.content || c.file.with != nil || !w.r.Seals(c.Target) {
		return
	}
	if w.r.holdsSecret(c.Target) {
		w.keepTemplate(w.r.resources[c.Resource])
	}

	key, hasKey, _ := w.r.newestKey()
	real := w.r.realPath(c.Target)
	old, changed := w.firstContents[real]
	if !changed {
		var err error
		if old, err = w.r.tree.Read(c.Target, maxSealed); err != nil {
			return
		}
		w.firstContents[real] = old
	}

	var successor []byte // a removed file and a symlink have none
	if c.file.staged != nil {
		successor, _ = w.r.tree.Read(c.file.staged.Waiting(), maxSealed)
	}
	if !hasKey {
		return
	}
	w.keepOwn(contentPath(w.r.cfg.StateDir, key.Digest(old))+suffix, sealer(key, successor).Seal([]byte(real+"\x00"), nil, old, nil))
}

// unseal returns the content with a keyed digest. The error wraps fs.ErrNotExist if there is no sealed copy.
func unseal(tree files.Tree, stateDir, digest string) ([]byte, error) {
	raw, err := tree.Read(contentPath(stateDir, digest)+unconfirmed.Suffix, 2*maxSealed)
	if errors.Is(err, fs.ErrNotExist) {
		raw, err = tree.Read(contentPath(stateDir, digest)+sealedSuffix, 2*maxSealed)
	}
	if err != nil {
		return nil, err
	}
	key, ok, err := secret.LoadKey(tree, stateDir)
	if !ok {
		return nil, errors.Join(err, fs.ErrNotExist)
	}
	p, sealed, _ := bytes.Cut(raw, []byte{0})
	present, unread := tree.Read(string(p), maxSealed) // the run may have removed the file
	if key.Digest(present) == digest {                 // it is restored already
		return present, nil
	}
	for content := range earlierContents(key, [][]byte{present, nil}, sealedCopies(tree, stateDir, string(p), sealed)) {
		if key.Digest(content) == digest {
			return content, nil
		}
	}
	if errors.Is(unread, fs.ErrNotExist) { // the copy is from a run that replaced the same content, and its key went with the file
		return nil, unread
	}
	return nil, errors.New("it contains secrets, and its copy cannot be decrypted with what the file has now; undo later runs first, or declare the old content again and apply")
}

// sealedCopies yields a ciphertext, and then all others of its path. It leaves out those that cannot be read.
func sealedCopies(tree files.Tree, stateDir, p string, first []byte) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		if !yield(first) {
			return
		}
		dir := stateDir + "/" + contentsName
		names, _, _ := tree.Names(dir, math.MaxInt32)
		for _, name := range names {
			if !strings.HasSuffix(name, sealedSuffix) && !strings.HasSuffix(name, unconfirmed.Suffix) {
				continue
			}
			raw, _ := tree.Read(dir+"/"+name, 2*maxSealed)
			sealed, isOfPath := bytes.CutPrefix(raw, []byte(p+"\x00"))
			if isOfPath && !yield(sealed) {
				return
			}
		}
	}
}

// earlierContents yields what some contents of a file have replaced, then what that has replaced, and so on. An undo goes back that far
// if a failed run has left a content that never took effect.
func earlierContents(key secret.Key, successors [][]byte, copies iter.Seq[[]byte]) iter.Seq[[]byte] {
	return func(yield func([]byte) bool) {
		for i := 0; i < len(successors); i++ {
			aead := sealer(key, successors[i])
			for sealed := range copies {
				content, err := aead.Open(nil, nil, sealed, nil)
				if err != nil {
					continue
				}
				if !yield(content) {
					return
				}
				if !slices.ContainsFunc(successors, func(known []byte) bool { return bytes.Equal(known, content) }) {
					successors = append(successors, content)
				}
			}
		}
	}
}
