package tree

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"
	"syscall"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/placeholder"
)

// Sources reads the files folder of one role.
type Sources struct {
	catalog *Directory
	dir     string
	Root    *os.Root
	Problem *refusal // why no source of the role can be used

	mu sync.Mutex
	// contents has the sources that have been read, by name.
	contents map[string]*drift.Content
}

// refusal is the error for a source that cannot be used. It contains the problem and a hint how to solve it.
type refusal struct{ Message, Hint string }

func (r *refusal) Error() string { return r.Message + "; " + r.Hint }

const mayNotRead = "let the user read it and search the directories above it, or run gyrum as one who may"

// OpenSources returns host-roles/<role>/files, which it opens once for all hosts. None of the three
// folders may be a link.
func (d *Directory) OpenSources(role string) *Sources {
	once, _ := d.sources.LoadOrStore(role, sync.OnceValue(func() *Sources { return d.openSources(role) }))
	return once.(func() *Sources)()
}

func (d *Directory) openSources(role string) *Sources {
	s := &Sources{catalog: d, dir: path.Join(RolesDir, role, FilesDir), contents: map[string]*drift.Content{}}
	for _, p := range []string{RolesDir, path.Join(RolesDir, role), s.dir} {
		info, err := d.Root.Lstat(p)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			s.Problem = &refusal{"there is no directory " + p, s.put()}
		case err != nil:
			s.Problem = s.unreadable(p, err)
		case info.Mode()&fs.ModeSymlink != 0:
			s.Problem = &refusal{p + " is a link", "put a directory in its place"}
		case !info.IsDir():
			s.Problem = &refusal{p + " is not a directory", "put a directory in its place"}
		}
		if s.Problem != nil {
			return s
		}
	}
	root, err := d.Root.OpenRoot(s.dir)
	if err != nil {
		s.Problem = s.unreadable(s.dir, err)
	}
	s.Root = root
	return s
}

// put returns the hint for a file that is not there.
func (s *Sources) put() string { return "put the file into " + s.dir + "/" }

// Content reads a source once and computes its digest. The Content that it returns reads the file again when it is opened,
// and fails when the file has changed. refused is the reason why the source cannot be used (R10).
func (s *Sources) Content(name string) (c *drift.Content, refused *refusal) {
	s.mu.Lock()
	c = s.contents[name]
	s.mu.Unlock()
	if c != nil {
		return c, nil
	}

	c, refused = s.read(name)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.contents[name] = c
	return c, refused
}

func (s *Sources) read(name string) (*drift.Content, *refusal) {
	if s.Problem != nil {
		return nil, s.Problem
	}
	f, size, err := openRegular(s.Root, name)
	if err != nil {
		return nil, s.explain(name, err)
	}
	defer f.Close()
	full, hash := path.Join(s.dir, name), sha256.New()
	if size > drift.MaxContentSize {
		return nil, &refusal{fmt.Sprintf("%s has %d bytes, and a source has at most %d (%d MiB)", full, size, drift.MaxContentSize, drift.MaxContentSize>>20),
			"fetch the file with a resource of type download, or ship it in a Debian package"}
	}
	var from io.Reader = f
	pending, isPending := s.catalog.pending(full)
	if isPending {
		from, size = bytes.NewReader(pending), int64(len(pending))
	}
	var secret placeholder.Finder
	var values valueMentions
	ids, err := copyBlob(io.MultiWriter(hash, &secret, &values), from, size)
	if err != nil {
		return nil, s.explain(name, err)
	}
	s.catalog.Blobs.Store(full, ids)
	if values.found {
		s.catalog.MentionsValues.Store(full, true)
	}
	if secret.Name != "" {
		s.catalog.Placeholders.Store(full, secret.Name)
	}
	digest := hex.EncodeToString(hash.Sum(nil))
	if isPending {
		return &drift.Content{SHA256: digest, Size: size, Source: full, Open: func() ([]byte, error) { return bytes.Clone(pending), nil }}, nil
	}
	return &drift.Content{SHA256: digest, Size: size, Source: full,
		Stream: func(w io.Writer) error { return s.stream(w, name, digest) },
		Open: func() ([]byte, error) {
			raw := bytes.NewBuffer(make([]byte, 0, size))
			if err := s.stream(raw, name, digest); err != nil {
				return nil, err
			}
			return raw.Bytes(), nil
		}}, nil
}

// stream copies a source, and then fails if it does not have the planned digest.
func (s *Sources) stream(w io.Writer, name, digest string) error {
	f, size, err := openRegular(s.Root, name)
	if err != nil {
		return s.explain(name, err)
	}
	defer f.Close()
	hash := sha256.New()
	if _, err := io.Copy(io.MultiWriter(w, hash), io.LimitReader(f, min(size, drift.MaxContentSize+1))); err != nil {
		return err
	}
	if now := hex.EncodeToString(hash.Sum(nil)); now != digest {
		return fmt.Errorf("%s has changed since it was planned (sha256 %s, planned %s); check again", path.Join(s.dir, name), now, digest)
	}
	return nil
}

// explain returns why a source could not be read.
func (s *Sources) explain(name string, err error) *refusal {
	full, regular := path.Join(s.dir, name), "put a regular file in its place"
	var mode fs.FileMode
	if info, err := s.Root.Lstat(name); err == nil {
		mode = info.Mode()
	}
	escapes := strings.Contains(err.Error(), "escapes") // os.Root has no error value for it
	link := mode&fs.ModeSymlink != 0
	switch {
	case escapes && link:
		return &refusal{full + " is a link that points outside " + s.dir, regular}
	case escapes:
		return &refusal{full + " is behind a link that points outside " + s.dir, "put a directory in place of the link"}
	case link && errors.Is(err, fs.ErrNotExist):
		return &refusal{full + " is a dangling link", regular}
	case link && errors.Is(err, syscall.ELOOP):
		return &refusal{full + " is a link that points to itself", regular}
	case errors.Is(err, fs.ErrNotExist):
		return &refusal{full + " does not exist", s.put()}
	case errors.Is(err, syscall.ENOTDIR):
		return &refusal{full + " does not exist, because a part of its path is not a directory", s.put()}
	case mode.IsDir():
		return &refusal{full + " is a directory", "name a file in it"}
	case errors.Is(err, errNotRegular), errors.Is(err, syscall.ENXIO): // ENXIO: a socket
		return &refusal{full + " is not a regular file", regular}
	}
	return s.unreadable(full, err)
}

func (s *Sources) unreadable(file string, err error) *refusal {
	if errors.Is(err, fs.ErrPermission) {
		return &refusal{"this user may not read " + file + " (permission denied)", mayNotRead}
	}
	return &refusal{file + " cannot be read: " + Bare(err).Error(), "read the file by hand; the disk or the file system may be damaged"}
}

// scopeMarks begin the references to values, hosts, loops and selections, in both notations.
var scopeMarks = bytes.Fields([]byte("${value: ${host: ${each: ${selection .values. .host. .each. .selections."))

// valueMentions is a writer that notices one of the scopeMarks.
type valueMentions struct {
	found bool
	// tail is the end of the last write, where such a beginning may be cut.
	tail []byte
}

func (m *valueMentions) Write(p []byte) (int, error) {
	const longest = len(".selections.")
	seam := append(m.tail, p[:min(len(p), longest)]...)
	for _, text := range [][]byte{seam, p} {
		m.found = m.found || slices.ContainsFunc(scopeMarks,
			func(mark []byte) bool { return bytes.Contains(text, mark) })
	}
	m.tail = append(m.tail[:0], p[max(0, len(p)-longest):]...)
	return len(p), nil
}
