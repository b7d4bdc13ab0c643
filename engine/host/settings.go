package host

import (
	"math"
	"path"
	"strings"

	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
)

// readSettings returns the content of another program's configuration file, or nil if there is none.
func (r *Reader) readSettings(p string) ([]byte, error) { return livestate.PresentText(r.own, p) }

func hasWildcard(p string) bool { return strings.ContainsAny(p, "*?[") }

// expandGlob returns the sorted paths that match an absolute pattern, as glob(3) does. Elements without wildcards need not exist.
func (r *Reader) expandGlob(pattern string) ([]string, error) {
	if !hasWildcard(pattern) {
		return []string{pattern}, nil
	}
	dirs, err := r.expandGlob(path.Dir(pattern))
	if err != nil {
		return nil, err
	}
	var found []string
	base := strings.ReplaceAll(path.Base(pattern), "[!", "[^")
	for _, dir := range dirs {
		s, real, err := r.own.Follow(dir)
		var names []string
		if err == nil && s.Kind == fsys.KindDirectory {
			names, _, err = r.own.Names(real, math.MaxUint16)
		}
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if ok, _ := path.Match(base, name); ok && (name[0] != '.' || base[0] == '.') {
				found = append(found, path.Join(dir, name))
			}
		}
	}
	return found, nil
}
