package readers

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

// maxLinks is the number of symlinks that the kernel follows in one path.
const maxLinks = 40

// resolvedPath is a changed path, resolved once for all services.
type resolvedPath struct {
	// declared is the path as a resource names it, and real the same without symlinks among its parents.
	declared, real      string
	isLink, becomesLink bool
}

func (s *Survey) resolve(p string) resolvedPath {
	owner := s.host.Owner(p)
	resolved := resolvedPath{declared: p, real: p, becomesLink: owner != nil && owner.LinkTarget() != ""}
	found, err := s.host.ResourceTree().StatUnchecked(p)
	resolved.isLink = err == nil && found.Kind == fsys.KindSymlink
	if found.MissingParent == "" {
		resolved.real = s.host.RealPath(p)
	}
	return resolved
}

// leadsThrough reports whether p is or becomes a symlink on the way to a file of the patterns, as /srv/current is for
// /srv/current/tls/cert.pem. A new target then changes that file.
func (s *Survey) leadsThrough(ctx context.Context, patterns []string, p resolvedPath) bool {
	if !p.isLink && !p.becomesLink {
		return false
	}
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		return subpath.Below(pattern, p.declared) || p.isLink && slices.Contains(s.linksTo(ctx, pattern), p.real)
	})
}

type linksKey struct{}

// whileUnchanged returns a context for questions between which the apply has no effect. They share
// the results of linksTo.
func whileUnchanged(ctx context.Context) context.Context {
	return context.WithValue(ctx, linksKey{}, new(sync.Map))
}

// linksTo returns the symlinks on the way to the files of a pattern.
func (s *Survey) linksTo(ctx context.Context, pattern string) []string {
	find := sync.OnceValue(func() (links []string) {
		for _, file := range (diskFiles{s.host}).Glob(pattern) {
			links = append(links, s.linksOn(file)...)
		}
		return links
	})

	known := &s.links
	if s.isChanging.Load() {
		known, _ = ctx.Value(linksKey{}).(*sync.Map)
	}
	if known == nil {
		return find()
	}
	cached, _ := known.LoadOrStore(pattern, find)
	return cached.(func() []string)()
}

// linksOn returns the symlinks that the kernel follows to open a file.
func (s *Survey) linksOn(file string) (links []string) {
	at := "/"
	rest := strings.Split(file, "/")
	for len(rest) > 0 && len(links) < maxLinks {
		next := path.Join(at, rest[0])
		rest = rest[1:]
		target, isLink := s.isLink(next)
		if !isLink {
			at = next
			continue
		}
		links = append(links, next)
		if path.IsAbs(target) {
			at = "/"
		}
		rest = append(strings.Split(target, "/"), rest...)
	}
	return links
}

// isLink reports whether a path is a symlink that can be read, and returns its target.
func (s *Survey) isLink(p string) (target string, is bool) {
	info, err := s.host.ResourceTree().StatUnchecked(p)
	return info.Target, err == nil && info.Kind == fsys.KindSymlink
}
