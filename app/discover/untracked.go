package discover

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/canonical"
)

// This file lists the files of a folder that neither a manifest nor a Debian package knows. It only
// reads.

// maxFound limits how many paths Untracked returns.
const maxFound = 10_000

// ErrTooManyUntracked is the error for a folder with more unknown files than anybody would read.
var ErrTooManyUntracked = errors.New("there are more than 10,000 of them; name a smaller directory")

// Untracked returns what is below a folder and neither declared nor from a package, sorted, as
// readable text. If the folder is a symlink, that is what the link leads to. A folder of which
// nothing is known is listed once, with a slash at its end. packages is dpkg's folder with the
// lists of files, or "" for that of this machine. Errors of single folders, such as one that the
// user may not read, are joined.
func Untracked(dir, packages string, declared []string) (found []string, err error) {
	if dir, err = filepath.EvalSymlinks(dir); err != nil {
		return nil, err
	}
	known := map[string]bool{}
	for _, path := range declared {
		path = filepath.Clean(path)
		if parent, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
			path = filepath.Join(parent, filepath.Base(path))
		}
		for ; !known[path]; path = filepath.Dir(path) {
			known[path] = true
		}
	}
	if err := addPackaged(known, pkgdb.Dpkg{Info: packages}, dir); err != nil {
		return nil, err
	}
	var unread error
	walked := filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil:
			unread = errors.Join(unread, err)
			return nil
		case path == dir || known[path], isPackagesLink(path, e):
			return nil
		case len(found) == maxFound:
			return ErrTooManyUntracked
		case e.IsDir():
			found = append(found, canonical.Text(path)+"/")
			return fs.SkipDir
		}
		found = append(found, canonical.Text(path))
		return nil
	})
	return found, errors.Join(walked, unread)
}

// isPackagesLink reports whether a package's script enabled a link, and the link still leads to the file of the same name.
func isPackagesLink(path string, e fs.DirEntry) bool {
	if e.Type() != fs.ModeSymlink || !EnabledByPackage("/", path) {
		return false
	}
	target, _ := filepath.EvalSymlinks(path) // a broken link is listed
	return target == strings.Replace(path, "-enabled/", "-available/", 1)
}

// addPackaged adds the paths below a folder that installed packages have. Many packages still have files in /lib or /bin, which are
// symlinks now.
func addPackaged(known map[string]bool, packages pkgdb.Database, dir string) error {
	tops := map[string]string{} // where /lib and the like lead to
	for _, list := range packages.FileLists() {
		raw, err := os.ReadFile(list.Path)
		if err != nil {
			return err
		}
		for line := range strings.Lines(string(raw)) {
			top, rest, _ := strings.Cut(strings.Trim(line, "/\n"), "/")
			if _, seen := tops[top]; !seen {
				tops[top], _ = filepath.EvalSymlinks("/" + top) // without it, nothing of the package is there
				known["/"+top] = true                           // the link itself
			}
			if path := filepath.Join(tops[top], rest); strings.HasPrefix(path, dir) {
				known[path] = true
			}
		}
	}
	return nil
}
