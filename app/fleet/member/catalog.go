package member

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/release"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/compat"
)

const (
	// catalogLink leads to the folder of the newest release.
	catalogLink = "catalog"
	// clockTolerance is how far the clocks of a host and of whoever signs the catalog may be apart.
	clockTolerance = 5 * time.Minute
)

// installed is the release that a host has.
type installed struct {
	Revision string    `json:"revision"`
	At       time.Time `json:"at"`
	Digest   string    `json:"digest"`
	// Files is over all files. The agent also follows what no plan depends on, such as which roles it applies.
	Files string `json:"files,omitempty"`
}

// CatalogFolder returns the path under which a host has the catalog that it got from its hub.
func CatalogFolder(stateDir string) string {
	return filepath.Join(string(folderOf(stateDir)), catalogLink)
}

// fetcher returns the hub's file with a digest. Of a file in parts it returns the first, and part N for DIGEST.N.
type fetcher func(ctx context.Context, sha256 string) ([]byte, error)

// is reports whether a ticket describes the installed release.
func (has installed) is(t *release.Ticket) bool {
	var text release.Text
	var entry release.Entry
	return json.Unmarshal([]byte(t.Text), &text) == nil && json.Unmarshal(t.Entry, &entry) == nil && text.At.Equal(has.At) && entry.Digest == has.Digest
}

// install puts a release in place of the last one, if it is newer and the host's policy allows it.
func (m *Member) install(ctx context.Context, t *release.Ticket, fetch fetcher) (changed bool, err error) {
	var has installed
	if _, err := state.Release.Read(state.OS, string(m.folder), &has); err != nil {
		return false, err
	}
	policy, err := m.readPolicy()
	if err != nil {
		return false, err
	}
	if has.is(t) && !policy.Joining { // it stays valid when its publisher's key expires
		return false, nil
	}
	if err := m.followPolicy(ctx, policy, t, has.At, fetch); err != nil {
		return false, err
	}
	signers, err := m.signers(policy)
	if err != nil {
		return false, err
	}
	text, entry, err := t.Verify(signers, m.Record())
	if err != nil {
		return false, err
	}
	if text.At.After(time.Now().Add(clockTolerance)) { // it would make the host refuse all later ones
		return false, fmt.Errorf("the release of the catalog is from the future, from %s: one of the clocks is wrong", text.At.Format(time.DateTime))
	}
	if text.At.Before(has.At) {
		return false, fmt.Errorf("the hub offers the catalog of %s, and this host has a newer one, of %s; if the hub was restored, run gyrum fleet publish", text.At.Format(time.DateTime), has.At.Format(time.DateTime))
	}
	files, err := json.Marshal(entry.Files)
	if err != nil {
		return false, err
	}
	next := installed{text.Revision, text.At, entry.Digest, fmt.Sprintf("%x", sha256.Sum256(files))}
	if has.is(t) { // the host has joined again
		return false, m.admit(policy, filepath.Join(string(m.folder), catalogLink), text.At)
	}
	releases := filepath.Join(string(m.folder), "releases")
	if err := os.MkdirAll(releases, 0o700); err != nil {
		return false, err
	}
	// The name is unique, so that a release with the date of the installed one is not unpacked over it before it is admitted.
	into, err := os.MkdirTemp(releases, text.At.UTC().Format("20060102T150405.000-"))
	if err != nil {
		return false, err
	}
	defer func() {
		if err != nil {
			os.RemoveAll(into)
		}
	}()
	if err := m.unpack(ctx, into, entry.Files, fetch); err != nil {
		return false, err
	}
	if err := os.WriteFile(filepath.Join(into, catalog.RevisionFile), []byte(text.Revision+"\n"), 0o600); err != nil {
		return false, err
	}
	// What the hub signed for must be what gyrum reads, or approvals would mean something else.
	if digest, err := m.Digest(into); err != nil {
		return false, unusable(err)
	} else if digest != entry.Digest {
		return false, errors.New("this version of gyrum reads the release differently from the one that signed it; publish it again with gyrum " + compat.Current + " or later")
	}
	if err := m.admit(policy, into, text.At); err != nil {
		return false, err
	}
	m.usedMu.Lock() // a failed host may be starting an undo, which it has checked against the installed release
	defer m.usedMu.Unlock()
	link := filepath.Join(string(m.folder), "."+catalogLink)
	_ = os.Remove(link)
	if err := errors.Join(os.Symlink(into, link), os.Rename(link, filepath.Join(string(m.folder), catalogLink))); err != nil {
		return false, err
	}
	m.removeOld(filepath.Base(into))
	return has.Files != next.Files || has.Digest != next.Digest || has.Revision != next.Revision, state.Release.Write(state.OS, string(m.folder), next)
}

// unpack writes the files of a release into an empty directory.
func (m *Member) unpack(ctx context.Context, into string, files map[string]string, fetch fetcher) error {
	if err := checkVersion(files); err != nil {
		return err
	}
	root, err := os.OpenRoot(into) // a path in a release cannot lead elsewhere
	if err != nil {
		return err
	}
	defer root.Close()
	for name, digest := range files {
		if compat.Marked(name) != "" {
			continue
		}
		if err := m.place(ctx, root, name, digest, fetch); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// place writes one file of a release.
func (m *Member) place(ctx context.Context, root *os.Root, name, digest string, fetch fetcher) error {
	if dir, is := strings.CutSuffix(name, "/"); is {
		return root.MkdirAll(dir, 0o700)
	}
	if err := root.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	return m.copyFile(ctx, name, digest, fetch, func(write func(io.Writer) error) error {
		f, err := root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
		if err != nil {
			return err
		}
		return errors.Join(write(f), f.Close())
	})
}

// content returns one file of a release.
func (m *Member) content(ctx context.Context, name, digest string, fetch fetcher) ([]byte, error) {
	var raw bytes.Buffer
	if err := m.copyFile(ctx, name, digest, fetch, func(write func(io.Writer) error) error { raw.Reset(); return write(&raw) }); err != nil {
		return nil, err
	}
	return raw.Bytes(), nil
}

// copyFile streams one file from the installed release if that has the same file, else from the hub. Each call of into starts afresh.
func (m *Member) copyFile(ctx context.Context, name, digest string, fetch fetcher, into func(write func(io.Writer) error) error) error {
	hash := sha256.New()
	if known, err := os.OpenInRoot(filepath.Join(string(m.folder), catalogLink), name); err == nil {
		defer known.Close()
		err := into(func(w io.Writer) error {
			_, err := io.Copy(io.MultiWriter(w, hash), known)
			return err
		})
		if err == nil && hex.EncodeToString(hash.Sum(nil)) == digest {
			return nil
		}
		hash.Reset()
	}
	return into(func(w io.Writer) error {
		for n, next := 1, digest; ; n, next = n+1, fmt.Sprintf("%s.%d", digest, n) {
			part, err := fetch(ctx, next)
			if err == nil {
				_, err = io.MultiWriter(w, hash).Write(part)
			}
			if got := hex.EncodeToString(hash.Sum(nil)); err != nil || got == digest {
				return err
			} else if len(part) != release.PartSize || n == release.MaxParts {
				return fmt.Errorf("the hub sent other content: its SHA-256 is %s, and %s was signed", got, digest)
			}
		}
	})
}

// removeOld removes all releases but the newest two.
func (m *Member) removeOld(newest string) {
	dir := filepath.Join(string(m.folder), "releases")
	entries, _ := os.ReadDir(dir)
	entries = slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return e.Name() == newest })
	for i := range len(entries) - 1 {
		_ = os.RemoveAll(filepath.Join(dir, entries[i].Name()))
	}
}
