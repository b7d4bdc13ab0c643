package host

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"io/fs"
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/secret"
	"gyrum.ai/engine/internal/placeholder"
)

// A sealed copy lets an undo restore a file with secrets inside. Its key derives from the content that replaced it, so the state directory
// alone reveals nothing. It consists of the file's path, a NUL and the AES-GCM ciphertext.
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

// seals reports whether old contents of a path are kept as sealed copies.
func (r *Reader) seals(p string) bool {
	return r.holdsSecret(p) && slices.ContainsFunc(r.ordered, func(res *drift.Resource) bool {
		return len(res.Secrets) > 0 && expands(res) && r.realPath(pathOf(res)) == r.realPath(p)
	})
}

// keepSealed seals the content that a staged change is about to replace. If the run has changed the file before, it seals the first
// content again, because an undo returns to that one. The caller holds mu.
func (w *Writer) keepSealed(c *change) {
	if len(w.r.secretPaths) == 0 || c.file.staged == nil || !w.r.seals(c.Target) {
		return
	}
	w.keepTemplate(w.r.resources[c.Resource])
	key, ok, _ := w.r.newestKey()
	real := w.r.realPath(c.Target)
	old, changed := w.firstContents[real]
	if !changed {
		var err error
		if old, err = w.r.tree.Read(c.Target, maxSealed); err != nil {
			return
		}
		w.firstContents[real] = old
	}
	if successor, err := w.r.tree.Read(c.file.staged.Waiting(), maxSealed); ok && err == nil && key.Digest(successor) == c.After {
		w.keepOwn(contentPath(w.r.cfg.StateDir, key.Digest(old))+sealedSuffix, sealer(key, successor).Seal([]byte(real+"\x00"), nil, old, nil))
	}
}

// unseal returns the content with a keyed digest. The error wraps fs.ErrNotExist if there is no sealed copy.
func unseal(tree files.Tree, stateDir, digest string) ([]byte, error) {
	raw, err := tree.Read(contentPath(stateDir, digest)+sealedSuffix, 2*maxSealed)
	if err != nil {
		return nil, err
	}
	key, ok, err := secret.LoadKey(tree, stateDir)
	if !ok {
		return nil, errors.Join(err, fs.ErrNotExist)
	}
	p, sealed, _ := bytes.Cut(raw, []byte{0})
	content, err := tree.Read(string(p), maxSealed)
	if err == nil && key.Digest(content) != digest { // otherwise it is restored already
		content, err = sealer(key, content).Open(nil, nil, sealed, nil)
	}
	if err != nil || key.Digest(content) != digest {
		return nil, errors.New("it contains secrets and has changed since that run, so its copy cannot be decrypted; undo later runs first")
	}
	return content, nil
}
