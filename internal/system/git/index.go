package git

import (
	"fmt"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// Index tells whether files are still as git wrote or staged them. Line-ending conversion and filters make such a file differ from its
// object. Index compares the file's status with git's record of it, so it runs no filter and accepts another user's repository.
// It caches one listing for each directory.
type Index map[string]string

// Untouched reports whether a regular file is the unchanged checkout of an object. If in doubt, it reports false.
func (x Index) Untouched(file, object string) bool {
	var st unix.Stat_t
	if object == "" || unix.Lstat(file, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return false
	}
	dir := filepath.Dir(file) // it may be in a submodule
	if _, known := x[dir]; !known {
		listed, _ := Checkout{Dir: dir, Foreign: true}.Run(nil, "ls-files", "--stage", "--debug", "-z", "--", ":(glob)*")
		x[dir] = string(listed)
	}
	_, rest, _ := strings.Cut(x[dir], fmt.Sprintf(" %s 0\t%s\x00  ctime: %d:%d\n  mtime: %d:%d\n",
		object, filepath.Base(file), st.Ctim.Sec, st.Ctim.Nsec, st.Mtim.Sec, st.Mtim.Nsec))
	_, size, _ := strings.Cut(rest, "  size: ")
	return strings.HasPrefix(size, fmt.Sprintf("%d\t", st.Size))
}
