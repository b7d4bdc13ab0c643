package files

import (
	"cmp"
	"math"
	"path"
	"strings"

	"gyrum.ai/internal/system/fsys"
)

// Glob returns the sorted paths that match an absolute pattern, as glob(3) does. A path without
// wildcards need not exist. If a directory is unreadable, the error comes with the other matches.
func (t Tree) Glob(pattern string) ([]string, error) { return t.glob(pattern, false) }

// GlobUnchecked is to Glob what NamesUnchecked is to Names.
func (t Tree) GlobUnchecked(pattern string) ([]string, error) { return t.glob(pattern, true) }

// HasWildcard reports whether a pattern can match another path than itself.
func HasWildcard(pattern string) bool { return strings.ContainsAny(pattern, "*?[") }

func (t Tree) glob(pattern string, unchecked bool) (found []string, err error) {
	if !HasWildcard(pattern) {
		return []string{pattern}, nil
	}

	dirs, err := t.glob(path.Dir(pattern), unchecked)
	base := strings.ReplaceAll(path.Base(pattern), "[!", "[^")
	for _, dir := range dirs {
		var names []string
		is, real, unread := t.follow(dir, false)
		if unread == nil && is.Kind == fsys.KindDirectory {
			names, _, unread = t.names(real, math.MaxInt32, unchecked)
		}
		err = cmp.Or(err, unread)

		for _, name := range names {
			matches, _ := path.Match(base, name) // a malformed pattern matches nothing
			if matches && (name[0] != '.' || base[0] == '.') {
				found = append(found, path.Join(dir, name))
			}
		}
	}
	return found, err
}
