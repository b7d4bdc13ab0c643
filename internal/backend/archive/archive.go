// Package archive reads tar and zip archives. Open validates a whole archive before the caller writes any of it.
package archive

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/system/fsys"
)

// The limits of an archive. Sizes are those after unpacking.
const (
	MaxFile    = 4 << 30
	maxTotal   = 8 << 30
	maxEntries = 100_000
	maxNames   = 16 << 20 // all names and link targets together
	maxPath    = 4095
	maxElement = 255
)

var errKind = errors.New("an archive can only have files, directories and links")

// Entry is a file, a directory or a symlink. A hard link is a file with the content of its target.
type Entry struct {
	// Name is a clean relative path. Every ancestor is an entry of the kind directory.
	Name, Kind string
	// Mode has no set-id or sticky bit, and lets only the owner write.
	Mode uint32
	Size int64
	// Content is the SHA-256 digest of a file, or the target of a symlink.
	Content string
	ModTime time.Time

	member int // the position of the content in the archive
}

// Archive is a validated archive.
type Archive struct {
	// Entries are sorted by name, so a directory precedes its contents.
	Entries []Entry
	source  *io.SectionReader
}

// Open reads an archive once. It removes strip leading elements from each name, counting them as GNU tar does.
func Open(ctx context.Context, source *io.SectionReader, strip int) (*Archive, error) {
	a, s := &Archive{source: source}, scanner{strip: strip, entries: map[string]Entry{}, linkable: map[string]Entry{}}
	err := a.walk(func(h *tar.Header, content io.Reader) error { return errors.Join(ctx.Err(), s.add(h, content)) })
	if err != nil {
		return nil, err
	}
	a.Entries = slices.SortedFunc(maps.Values(s.entries), func(a, b Entry) int { return strings.Compare(a.Name, b.Name) })
	return a, nil
}

// Extract reads the archive again and calls write with the content of each of the files. Hard links share one call.
func (a *Archive) Extract(ctx context.Context, files []Entry, write func(same []Entry, content io.Reader) error) error {
	wanted := map[int][]Entry{}
	for _, e := range files {
		wanted[e.member] = append(wanted[e.member], e)
	}
	member := 0
	return a.walk(func(_ *tar.Header, content io.Reader) error {
		if member++; ctx.Err() != nil || wanted[member] == nil {
			return ctx.Err()
		}
		return write(wanted[member], content)
	})
}

type scanner struct {
	strip   int
	entries map[string]Entry
	// linkable has what a hard link can refer to, by the name before stripping.
	linkable       map[string]Entry
	members, names int
	total          int64
}

func (s *scanner) add(h *tar.Header, content io.Reader) error {
	const volumeLabel = 'V'
	s.members++
	s.names += len(h.Name) + len(h.Linkname)
	if h.Typeflag == tar.TypeXGlobalHeader || h.Typeflag == volumeLabel {
		return s.checkLimits()
	}
	e, err := s.describe(h, content)
	if err != nil {
		return err
	}
	if e.Kind != fsys.KindDirectory {
		s.linkable[path.Clean("/"+h.Name)] = e
	}
	if e.Name, err = stripped(h.Name, s.strip); err == nil && e.Name != "." {
		err = s.insert(e)
	}
	return errors.Join(err, s.checkLimits())
}

func (s *scanner) describe(h *tar.Header, content io.Reader) (Entry, error) {
	mode := uint32(h.Mode & 0o755)
	switch h.Typeflag {
	case tar.TypeDir:
		return Entry{Kind: fsys.KindDirectory, Mode: mode}, nil
	case tar.TypeSymlink:
		if h.Linkname == "" || len(h.Linkname) > maxPath || strings.ContainsRune(h.Linkname, 0) {
			return Entry{}, errors.New("the symlink has an invalid target")
		}
		return Entry{Kind: fsys.KindSymlink, Mode: 0o777, Content: h.Linkname}, nil
	case tar.TypeLink:
		e, found := s.linkable[path.Clean("/"+h.Linkname)]
		if !found {
			return e, fmt.Errorf("the target %.200q of the hard link is not in the archive", h.Linkname)
		}
		s.total += e.Size
		return e, nil
	case tar.TypeReg, tar.TypeGNUSparse, tar.TypeCont:
		if h.Size > MaxFile {
			return Entry{}, fmt.Errorf("the file is larger than the limit of %d GiB", MaxFile>>30)
		}
		s.total += h.Size
		hash := sha256.New()
		_, err := io.Copy(hash, content)
		return Entry{Kind: fsys.KindFile, Mode: mode, Size: h.Size, Content: hex.EncodeToString(hash.Sum(nil)), ModTime: h.ModTime, member: s.members}, err
	}
	return Entry{}, errKind
}

// insert adds an entry and the directories that it implies. Of two entries with one name, the later one counts.
func (s *scanner) insert(e Entry) error {
	if old, found := s.entries[e.Name]; found && (old.Kind == fsys.KindDirectory) != (e.Kind == fsys.KindDirectory) {
		return fmt.Errorf("the archive has this name both as a %s and as a %s", old.Kind, e.Kind)
	}
	s.entries[e.Name] = e
	for dir := path.Dir(e.Name); dir != "." && s.entries[dir].Kind != fsys.KindDirectory; dir = path.Dir(dir) {
		if parent, found := s.entries[dir]; found {
			return fmt.Errorf("it would be written through the %s %.200q", parent.Kind, dir)
		}
		s.entries[dir] = Entry{Name: dir, Kind: fsys.KindDirectory, Mode: 0o755}
		s.names += len(dir)
	}
	return nil
}

func (s *scanner) checkLimits() error {
	switch {
	case max(s.members, len(s.entries)) > maxEntries:
		return fmt.Errorf("the archive has more than the limit of %d entries", maxEntries)
	case s.total > maxTotal:
		return fmt.Errorf("the archive unpacks to more than the limit of %d GiB", maxTotal>>30)
	case s.names > maxNames:
		return fmt.Errorf("the names in the archive exceed the limit of %d MiB", maxNames>>20)
	}
	return nil
}

// stripped returns a name without its first n elements, or "." if none is left. A leading "." counts as an element.
func stripped(name string, n int) (string, error) {
	elements := strings.FieldsFunc(name, func(r rune) bool { return r == '/' })
	switch {
	case slices.Contains(elements, ".."):
		return "", errors.New("a name with .. could lead outside the directory")
	case len(name) > maxPath, strings.ContainsRune(name, 0), slices.ContainsFunc(elements, func(e string) bool { return len(e) > maxElement }):
		return "", errors.New("the name is too long or contains NUL")
	}
	return path.Clean(strings.Join(elements[min(n, len(elements)):], "/")), nil
}
