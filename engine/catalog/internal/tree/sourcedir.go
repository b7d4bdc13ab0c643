package tree

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/internal/util/lazy"
)

// NoSource matches what git, editors and macOS leave in a folder: .gitkeep, .DS_Store, backups, locks and swap files. nginx and others would read them.
var NoSource = lazy.Regexp(`^(\.gitkeep|\.DS_Store|.*~|\.#.*|#.*#|\..*\.sw[a-p])$`)

// maxEntries limits the entries of one source directory, and all entries that a source reaches through links to directories.
const maxEntries = 50_000

const useArchive = "fetch the files as an archive with a resource of type download, or ship them in a Debian package"

// Entry is a name in a source directory. Dir is also set for a link to a directory.
type Entry struct {
	Name      string
	Dir, Link bool
}

// Folder lists a directory in the role's files, sorted by name.
func (s *Sources) Folder(name string) ([]Entry, *refusal) {
	if s.Problem != nil {
		return nil, s.Problem
	}
	full := path.Join(s.dir, name)
	dir, err := s.Root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK|syscall.O_DIRECTORY, 0)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, &refusal{full + " does not exist", "put the directory into " + s.dir + "/"}
	case errors.Is(err, syscall.ENOTDIR):
		return nil, &refusal{full + " is not a directory", "name a directory, or declare a file with this source"}
	case err != nil:
		return nil, s.explain(name, err)
	}
	defer dir.Close()
	found, err := dir.ReadDir(maxEntries + 1)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, s.unreadable(full, err)
	}
	if len(found) > maxEntries {
		return nil, &refusal{fmt.Sprintf("%s has more than %d entries", full, maxEntries), useArchive}
	}
	var entries []Entry
	for _, f := range found {
		e := Entry{f.Name(), f.IsDir(), f.Type()&fs.ModeSymlink != 0}
		if e.Link {
			info, err := s.Root.Stat(path.Join(name, e.Name))
			e.Dir = err == nil && info.IsDir() // Content explains a bad link
		}
		if !NoSource().MatchString(e.Name) {
			entries = append(entries, e)
		}
	}
	slices.SortFunc(entries, func(a, b Entry) int { return strings.Compare(a.Name, b.Name) })
	return entries, nil
}

// CheckLinks refuses a source directory whose links form a cycle or multiply its entries beyond the limit. It reads no file.
func (s *Sources) CheckLinks(source string) *refusal {
	left := maxEntries
	var walk func(name, link string, above []fs.FileInfo) *refusal // link is the last one on the way
	walk = func(name, link string, above []fs.FileInfo) *refusal {
		entries, refused := s.Folder(name)
		if refused != nil {
			return refused
		}
		info, err := s.Root.Stat(name)
		if err != nil {
			return s.explain(name, err)
		}
		if link != "" {
			if slices.ContainsFunc(above, func(dir fs.FileInfo) bool { return os.SameFile(dir, info) }) {
				return &refusal{path.Join(s.dir, link) + " is a link to a directory that contains it", "delete the link, and declare a resource of type symlink"}
			}
			if left -= len(entries); left < 0 {
				return &refusal{fmt.Sprintf("the links in %s lead to more than %d entries", path.Join(s.dir, source), maxEntries), useArchive}
			}
		}
		for _, e := range entries {
			if inner := path.Join(name, e.Name); e.Dir && e.Link {
				refused = walk(inner, inner, append(above, info))
			} else if e.Dir {
				refused = walk(inner, link, append(above, info))
			}
			if refused != nil {
				break
			}
		}
		return refused
	}
	return walk(source, "", nil)
}

// Resolve returns the path of a readable source without links, and the target of each link on the way by its path.
func Resolve(files fs.FS, name string) (real string, links map[string]string) {
	links = map[string]string{}
	for rest, hops := strings.Split(name, "/"), 0; len(rest) > 0; {
		real, rest = path.Join(real, rest[0]), rest[1:]
		if target, err := fs.ReadLink(files, real); err == nil && hops < 40 {
			links[real] = target
			real, rest, hops = path.Dir(real), append(strings.Split(target, "/"), rest...), hops+1
		}
	}
	return real, links
}
