package host

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/internal/subpath"
)

// maxLinks is the number of symlinks that the kernel follows in one path.
const maxLinks = 40

// leadsThrough reports whether p is or becomes a symlink on the way to a file of the patterns, as /srv/current is for
// /srv/current/tls/cert.pem. A new target then changes that file.
func (r *Reader) leadsThrough(patterns []string, p string) bool {
	s, err := r.tree.StatUnchecked(p)
	isLink := err == nil && s.Kind == fsys.KindSymlink
	becomesLink := r.byPath[p] != nil && r.byPath[p].LinkTarget() != ""
	if !isLink && !becomesLink {
		return false
	}
	link := r.realPath(p)
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		if subpath.Below(pattern, p) {
			return true
		}
		files := diskFiles{r}.Glob(pattern)
		return isLink && slices.ContainsFunc(files, func(file string) bool { return slices.Contains(r.linksOn(file), link) })
	})
}

// linksOn returns the symlinks that the kernel follows to open a file.
func (r *Reader) linksOn(file string) (links []string) {
	at := "/"
	rest := strings.Split(file, "/")
	for len(rest) > 0 && len(links) < maxLinks {
		next := path.Join(at, rest[0])
		rest = rest[1:]
		s, err := r.tree.StatUnchecked(next)
		if err != nil || s.Kind != fsys.KindSymlink {
			at = next
			continue
		}
		links = append(links, next)
		if path.IsAbs(s.Target) {
			at = "/"
		}
		rest = append(strings.Split(s.Target, "/"), rest...)
	}
	return links
}
