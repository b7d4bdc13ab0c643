package tree

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/lazy"
)

// MaxSource is the maximum size of a file that a source field names, in bytes.
const MaxSource = 1 << 20

// Sources reads the files folder of one role.
type Sources struct {
	catalog *Directory
	dir     string
	Root    *os.Root
	Problem *refusal // why no source of the role can be used
}

// refusal is the error for a source that cannot be used. It contains the problem and a hint how to solve it.
type refusal struct{ Message, Hint string }

func (r *refusal) Error() string { return r.Message + "; " + r.Hint }

const mayNotRead = "let the user read it and search the folders above it, or run gyrum as one who may"

// OpenSources opens host-roles/<role>/files. None of the three folders may be a link.
func (d *Directory) OpenSources(role string) *Sources {
	s := &Sources{catalog: d, dir: path.Join(RolesDir, role, FilesDir)}
	for _, p := range []string{RolesDir, path.Join(RolesDir, role), s.dir} {
		info, err := d.Root.Lstat(p)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			s.Problem = &refusal{"there is no folder " + p, s.put()}
		case err != nil:
			s.Problem = s.unreadable(p, err)
		case info.Mode()&fs.ModeSymlink != 0:
			s.Problem = &refusal{p + " is a link", "put a folder in its place"}
		case !info.IsDir():
			s.Problem = &refusal{p + " is not a folder", "put a folder in its place"}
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

// Content reads a source and computes its digest. The Content that it returns reads the file again when it is opened,
// and fails when the file has changed. refused is the reason why the source cannot be used (R10).
func (s *Sources) Content(name string) (c *drift.Content, refused *refusal) {
	if s.Problem != nil {
		return nil, s.Problem
	}
	raw, refused := s.read(name)
	if refused != nil {
		return nil, refused
	}
	sum := sha256.Sum256(raw)
	digest := hex.EncodeToString(sum[:])
	full := path.Join(s.dir, name)
	s.catalog.Blobs.Store(full, ObjectIDs(raw))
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
func (s *Sources) read(name string) ([]byte, *refusal) {
	raw, err := ReadRegular(s.Root, name, MaxSource)
	if err != nil {
		return nil, s.explain(name, err)
	}
	if len(raw) > MaxSource {
		size := int64(len(raw))
		if info, err := s.Root.Stat(name); err == nil {
			size = max(size, info.Size())
		}
		return nil, &refusal{fmt.Sprintf("%s has %d bytes, and a source has at most %d (1 MiB)", path.Join(s.dir, name), size, MaxSource),
			"ship the file in a Debian package and declare that package in place of this resource"}
	}
	return raw, nil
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

func (s *Sources) unreadable(file string, err error) *refusal {
	if errors.Is(err, fs.ErrPermission) {
		return &refusal{"this user may not read " + file + " (permission denied)", mayNotRead}
	}
	return &refusal{file + " cannot be read: " + Bare(err).Error(), "read the file by hand; the disk or the file system may be damaged"}
}

// NoSource matches what git and editors leave in a folder: .gitkeep, backups, locks and swap files. nginx and others would read them.
var NoSource = lazy.Regexp(`^(\.gitkeep|.*~|\.#.*|#.*#|\..*\.sw[a-p])$`)

// maxFolder is how many entries a folder has at most that a directory resource names in source.
const maxFolder = 1000

// Folder lists a folder in the role's files.
func (s *Sources) Folder(name string) ([]fs.DirEntry, *refusal) {
	if s.Problem != nil {
		return nil, s.Problem
	}
	full := path.Join(s.dir, name)
	info, err := s.Root.Lstat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, &refusal{full + " does not exist", "put the folder into " + s.dir + "/"}
	case err != nil:
		return nil, s.unreadable(full, err)
	case !info.IsDir():
		return nil, &refusal{full + " is not a folder", "name a folder, or declare a file with this source"}
	}
	entries, err := fs.ReadDir(s.Root.FS(), name)
	if err != nil {
		return nil, s.unreadable(full, err)
	}
	if len(entries) > maxFolder {
		return nil, &refusal{fmt.Sprintf("%s has %d entries, and a folder has at most %d", full, len(entries), maxFolder),
			"ship the files in a Debian package and declare that package in place of this resource"}
	}
	return slices.DeleteFunc(entries, func(e fs.DirEntry) bool { return NoSource().MatchString(e.Name()) }), nil
}
