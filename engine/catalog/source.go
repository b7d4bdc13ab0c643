package catalog

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"gyrum.ai/engine/drift"
)

// sources reads the files folder of one role.
type sources struct {
	catalog *directory
	dir     string
	root    *os.Root
	problem *refusal // why no source of the role can be used
}

// refusal is the error for a source that cannot be used. It contains the problem and a hint how to solve it.
type refusal struct{ message, hint string }

func (r *refusal) Error() string { return r.message + "; " + r.hint }

const mayNotRead = "let the user read it and search the folders above it, or run gyrum as one who may"

// openSources opens host-roles/<role>/files. None of the three folders may be a link.
func (d *directory) openSources(role string) *sources {
	s := &sources{catalog: d, dir: path.Join(rolesDir, role, filesDir)}
	for _, p := range []string{rolesDir, path.Join(rolesDir, role), s.dir} {
		info, err := d.root.Lstat(p)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			s.problem = &refusal{"there is no folder " + p, s.put()}
		case err != nil:
			s.problem = s.unreadable(p, err)
		case info.Mode()&fs.ModeSymlink != 0:
			s.problem = &refusal{p + " is a link", "put a folder in its place"}
		case !info.IsDir():
			s.problem = &refusal{p + " is not a folder", "put a folder in its place"}
		}
		if s.problem != nil {
			return s
		}
	}
	root, err := d.root.OpenRoot(s.dir)
	if err != nil {
		s.problem = s.unreadable(s.dir, err)
	}
	s.root = root
	return s
}

// put returns the hint for a file that is not there.
func (s *sources) put() string { return "put the file into " + s.dir + "/" }

// content reads a source and computes its digest. The Content that it returns reads the file again when it is opened,
// and fails when the file has changed. refused is the reason why the source cannot be used (R10).
func (s *sources) content(name string) (c *drift.Content, refused *refusal) {
	if s.problem != nil {
		return nil, s.problem
	}
	raw, refused := s.read(name)
	if refused != nil {
		return nil, refused
	}
	sum := sha256.Sum256(raw)
	digest := hex.EncodeToString(sum[:])
	full := path.Join(s.dir, name)
	s.catalog.blobs.Store(full, objectIDs(raw))
	return &drift.Content{SHA256: digest, Size: int64(len(raw)), Source: full, Open: func() ([]byte, error) {
		raw, refused := s.read(name)
		if refused != nil {
			return nil, refused
		}
		if again := sha256.Sum256(raw); again != sum {
			return nil, fmt.Errorf("%s has changed since it was planned (sha256 %x, planned %s); check again", full, again, digest)
		}
		return raw, nil
	}}, nil
}

// read reads a source that is a regular file inside the folder.
func (s *sources) read(name string) ([]byte, *refusal) {
	raw, err := readRegular(s.root, name, MaxSource)
	if err != nil {
		return nil, s.explain(name, err)
	}
	if len(raw) > MaxSource {
		size := int64(len(raw))
		if info, err := s.root.Stat(name); err == nil {
			size = max(size, info.Size())
		}
		return nil, &refusal{fmt.Sprintf("%s has %d bytes, and a source has at most %d (1 MiB)", path.Join(s.dir, name), size, MaxSource),
			"ship the file in a Debian package and declare that package in place of this resource"}
	}
	return raw, nil
}

// explain returns why a source could not be read.
func (s *sources) explain(name string, err error) *refusal {
	full, regular := path.Join(s.dir, name), "put a regular file in its place"
	var mode fs.FileMode
	if info, err := s.root.Lstat(name); err == nil {
		mode = info.Mode()
	}
	escapes := strings.Contains(err.Error(), "escapes") // os.Root has no error value for it
	link := mode&fs.ModeSymlink != 0
	switch {
	case escapes && link:
		return &refusal{full + " is a link that leads out of " + s.dir, regular}
	case escapes:
		return &refusal{full + " lies behind a link that leads out of " + s.dir, "put a folder in place of the link"}
	case link && errors.Is(err, fs.ErrNotExist):
		return &refusal{full + " is a link that leads to nothing", regular}
	case link && errors.Is(err, syscall.ELOOP):
		return &refusal{full + " is a link that leads to itself", regular}
	case errors.Is(err, fs.ErrNotExist):
		return &refusal{full + " does not exist", s.put()}
	case errors.Is(err, syscall.ENOTDIR):
		return &refusal{full + " does not exist, because a part of its path is not a folder", s.put()}
	case mode.IsDir():
		return &refusal{full + " is a folder", "name a file in it"}
	case errors.Is(err, errNotRegular), errors.Is(err, syscall.ENXIO): // ENXIO: a socket
		return &refusal{full + " is not a regular file", regular}
	}
	return s.unreadable(full, err)
}

func (s *sources) unreadable(file string, err error) *refusal {
	if errors.Is(err, fs.ErrPermission) {
		return &refusal{"this user may not read " + file + " (permission denied)", mayNotRead}
	}
	return &refusal{file + " cannot be read: " + bare(err).Error(), "read the file by hand; the disk or the file system may be damaged"}
}
