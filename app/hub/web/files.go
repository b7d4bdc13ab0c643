package web

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/engine/catalog"
)

// partsIndex is stored under the digest of a file that exceeds a NATS message, once its parts are verified. All other values are gzip.
const partsIndex = "gyrum-parts/1 %d"

func partKey(digest string, n int) string { return digest + "." + strconv.Itoa(n) }

// packedFile returns the stored value of a complete file or one of its parts. They never change, so any replica will do.
func (s *Server) packedFile(ctx context.Context, key string) (packed []byte, err error) {
	if s.Store.Peek(ctx, message.Files, key, &packed) != nil {
		_, err = s.Store.Get(ctx, message.Files, key, &packed)
	}
	return packed, err
}

func unpackTo(w io.Writer, packed []byte) (int64, error) {
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return 0, err
	}
	return io.Copy(w, unpacked)
}

// queryNumber returns a query parameter that must be between 0 and most.
func queryNumber(r *http.Request, name string, most int) (int, error) {
	n, err := strconv.Atoi(r.URL.Query().Get(name))
	if err != nil || n < 0 || n > most {
		return 0, refuse(http.StatusBadRequest, "%s must be a number from 0 to %d", name, most)
	}
	return n, nil
}

// file sends a file of a release, or with ?part=N one part of it. Whoever knows its digest may read it: only hosts whose catalog has the
// file get to know that.
func (s *Server) file(w http.ResponseWriter, r *http.Request) {
	ctx, digest := r.Context(), r.PathValue("digest")
	packed, err := s.packedFile(ctx, digest)
	if !isDigest.MatchString(digest) || err != nil && !errors.Is(err, store.ErrUnavailable) {
		http.Error(w, "there is no such file", http.StatusNotFound)
		return
	}
	n, end := 0, 1
	inParts, _ := fmt.Fscanf(bytes.NewReader(packed), partsIndex, &end)
	if err == nil && r.URL.Query().Has("part") {
		n, err = queryNumber(r, "part", end-1)
		end = n + 1
	}
	if err == nil && inParts > 0 {
		packed, err = s.packedFile(ctx, partKey(digest, n))
	}
	if err != nil {
		s.answer(w, nil, err)
		return
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Cache-Control", "public, max-age=31536000, immutable")
	for ; err == nil && n < end; n++ {
		if _, err = unpackTo(w, packed); err == nil && n+1 < end {
			packed, err = s.packedFile(ctx, partKey(digest, n+1))
		}
	}
	if err != nil {
		s.Log(fmt.Sprintf("file %s: %v", digest, err))
		panic(http.ErrAbortHandler) // a truncated file must not look complete
	}
}

// upload stores a file of a release. A large one comes with ?part=N for each part, and then ?parts=COUNT without a body.
func (s *Server) upload(w http.ResponseWriter, r *http.Request) {
	digest, query := r.PathValue("digest"), r.URL.Query()
	if who := s.session(r); who == nil || who.Role != uploader {
		s.answer(w, nil, refuse(http.StatusForbidden, "publish the release first"))
		return
	}
	raw, err := io.ReadAll(http.MaxBytesReader(w, r.Body, catalog.MaxFile))
	switch _, large := errors.AsType[*http.MaxBytesError](err); {
	case large:
		err = refuse(http.StatusRequestEntityTooLarge, "an upload can have at most %d MiB; send a larger file in parts", catalog.MaxFile>>20)
	case err != nil:
	case isDigest.MatchString(digest) && (query.Has("part") || query.Has("parts")):
		err = s.uploadPart(r, digest, raw)
	case fmt.Sprintf("%x", sha256.Sum256(raw)) != digest:
		err = refuse(http.StatusBadRequest, "the file does not match the digest %s", digest)
	default:
		err = s.storePacked(r.Context(), digest, raw)
	}
	s.answer(w, struct{}{}, err)
}

func (s *Server) uploadPart(r *http.Request, digest string, raw []byte) error {
	if _, err := s.Store.Get(r.Context(), message.Files, digest, new([]byte)); !errors.Is(err, store.ErrNone) {
		return err // a complete file stays as it is
	}
	if r.URL.Query().Has("parts") {
		return s.completeParts(r, digest)
	}
	n, err := queryNumber(r, "part", release.MaxParts-1)
	if err != nil || len(raw) > release.PartSize {
		return cmp.Or[error](err, refuse(http.StatusRequestEntityTooLarge, "a part can have at most %d MiB", release.PartSize>>20))
	}
	return s.storePacked(r.Context(), partKey(digest, n), raw)
}

// completeParts makes a file available if its stored parts have its digest.
func (s *Server) completeParts(r *http.Request, digest string) error {
	count, err := queryNumber(r, "parts", release.MaxParts)
	if err != nil {
		return err
	}
	hash := sha256.New()
	for n := range count {
		var packed []byte
		if _, err := s.Store.Get(r.Context(), message.Files, partKey(digest, n), &packed); err != nil && !errors.Is(err, store.ErrNone) {
			return err
		}
		if size, err := unpackTo(hash, packed); err != nil || n < count-1 && size != release.PartSize {
			return refuse(http.StatusBadRequest, "part %d of %s is missing or incomplete; publish again", n, digest)
		}
	}
	if count == 0 || hex.EncodeToString(hash.Sum(nil)) != digest {
		return refuse(http.StatusBadRequest, "the file does not match the digest %s", digest)
	}
	return s.Store.Put(r.Context(), message.Files, digest, fmt.Appendf(nil, partsIndex, count))
}

func (s *Server) storePacked(ctx context.Context, key string, raw []byte) error {
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	_, err := z.Write(raw)
	if err = errors.Join(err, z.Close()); err != nil {
		return err
	}
	return s.Store.Put(ctx, message.Files, key, packed.Bytes())
}
