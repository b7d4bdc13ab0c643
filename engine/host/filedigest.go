package host

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/secret"
)

var digestCapabilities = []Capability{
	{
		Name: "file_digest", Side: Read, Keys: []string{"path"}, Handler: ask((*Reader).fileDigest),
		Doc: "returns digest and size of a regular file. If the file is private and has not the declared content, " +
			"the digest is a keyed one, which only tells whether the content is still the same, and the size is 0",
	},
}

// digestReply is the content of a file, as far as it is shown.
type digestReply struct {
	// SHA256 is in lower-case hexadecimal.
	SHA256 string `json:"sha256"`
	// Size is in bytes.
	Size int64 `json:"size"`
	// TooLarge reports whether the file is too large to be compared, and so larger than the declared content. Then the digest is
	// empty.
	TooLarge bool `json:"too_large,omitempty"`
}

func (r *Reader) fileDigest(_ context.Context, q pathRequest) (digestReply, error) {
	// A short secret can be guessed from its plain digest.
	if r.holdsSecret(q.Path) {
		if at := r.byPath[q.Path]; at != nil && len(at.Secrets) == 0 {
			// The manifest does not show that both paths are the same file, so this is no mistake of the plugin.
			return digestReply{}, fault.New(fault.PermissionDenied,
				"%s is another name of a file that holds a secret; declare that file once", q.Path)
		}
		return digestReply{}, misusef("%s holds a secret, whose digest does not leave the host side", q.Path)
	}
	hash := sha256.New()
	size, private, err := r.tree.Copy(q.Path, hash, r.compareLimit(q.Path))
	sha, large := hex.EncodeToString(hash.Sum(nil)), errors.Is(err, files.ErrTooLarge)
	if large {
		sha, err = "", nil
		if at := r.byPath[path.Clean(q.Path)]; at == nil || at.Content == nil { // otherwise no digest is the right answer: it differs
			err = tooLargeToCompare(at, q.Path, r.compareLimit(q.Path))
		}
	}
	if err != nil || !r.hides(q.Path, private) {
		return digestReply{sha, size, large}, err
	}
	if at := r.byPath[path.Clean(q.Path)]; at != nil && at.Content != nil && at.Content.SHA256 == sha {
		return digestReply{SHA256: sha, Size: size}, nil // the manifest has it too
	}
	if large {
		return digestReply{TooLarge: true}, nil
	}
	_, keyed, _ := strings.Cut(r.keyed([]byte(sha)), ":")
	return digestReply{SHA256: cmp.Or(keyed, unknownDigest)}, nil
}

// unknownDigest is the digest of a private content while there is no key.
var unknownDigest = strings.Repeat("0", sha256.Size*2)

// holdsSecret reports whether a resource of this run declares a secret in the file at a path.
func (r *Reader) holdsSecret(p string) bool {
	return r.secretPaths[p] || r.isOneOf(p, r.secretPaths)
}

// digestOf returns the digest of what write writes, and its digest of the other form. The first one is keyed if the
// content is private. A keyed digest is empty if there is no key yet.
func (r *Reader) digestOf(private bool, write func(io.Writer) error) (digest, other string, err error) {
	key, ok, err := r.newestKey()
	if err != nil {
		return "", "", err
	}
	plain, keyed := sha256.New(), key.NewHash()
	if err := write(io.MultiWriter(plain, keyed)); err != nil {
		return "", "", err
	}
	digest = "sha256:" + hex.EncodeToString(plain.Sum(nil))
	if ok {
		other = secret.Sum(keyed)
	}
	if private {
		return other, digest, nil
	}
	return digest, other, nil
}

// digestFile returns the digests of the file at a path, as digestOf does. They are empty for a file that is larger than
// the limit.
func (r *Reader) digestFile(p string, limit int64, private bool) (digest, other string, err error) {
	digest, other, err = r.digestOf(private, func(to io.Writer) error { return r.own.CopyUncheckedUpTo(p, to, limit) })
	if errors.Is(err, files.ErrTooLarge) {
		return "", "", nil
	}
	return digest, other, err
}

// digest returns the digest of content that will be written to a path. It is keyed if the content is private there.
func (w *Writer) digest(p string, content []byte) (string, error) {
	s, err := w.r.tree.Stat(p)
	if err != nil {
		return "", err
	}
	return w.digestReplacing(p, s, content)
}

// digestReplacing is digest for a path that the caller has just examined.
func (w *Writer) digestReplacing(p string, s files.Stat, content []byte) (string, error) {
	digest, _, err := w.r.digestOf(w.r.hides(p, s.Private), func(to io.Writer) error {
		_, err := to.Write(content)
		return err
	})
	return digest, err
}

// digestAt returns the digest of the regular file, or of the symlink's target, at a path. It is empty if there is
// neither.
func (w *Writer) digestAt(p string) (string, error) {
	s, err := w.r.tree.Stat(p)
	if err != nil {
		return "", err
	}
	return w.digestOfFound(p, s)
}

// digestOfFound is digestAt for a path that the caller has just examined.
func (w *Writer) digestOfFound(p string, s files.Stat) (string, error) {
	if s.Kind != fsys.KindFile && s.Kind != fsys.KindSymlink {
		return "", nil
	}
	if s.Kind == fsys.KindSymlink {
		return w.linkDigestAt(p, s.Target)
	}
	digest, _, err := w.r.digestFile(p, drift.MaxContentSize, w.r.hides(p, s.Private))
	return digest, err
}

// linkDigestAt returns the digest of a symlink's target at a path.
func (w *Writer) linkDigestAt(p, target string) (string, error) {
	s, err := w.r.tree.Stat(p)
	if err != nil || !s.Private {
		return linkDigest(target), err
	}
	digest, _, err := w.r.digestOf(true, func(to io.Writer) error {
		_, err := io.WriteString(to, linkDigest(target))
		return err
	})
	return digest, err
}
