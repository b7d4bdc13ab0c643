package host

import (
	"context"
	"path"
	"strings"

	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// archiveAt returns the directory of an archive, with what other resources declare inside it.
func (r *Reader) archiveAt(ctx context.Context, dir, origin string) unpack.Target {
	t := unpack.Target{Path: path.Clean(dir), Origin: origin, Claims: map[string]unpack.Claim{}}
	known := map[string]string{"/": "/"}
	prefix := r.futurePath(t.Path, known) + "/"
	for _, res := range r.ordered {
		if p := pathOf(res); path.IsAbs(p) {
			if name, inside := strings.CutPrefix(r.futurePath(p, known), prefix); inside {
				t.Claims[name] = r.withClaim(ctx, t.Claims[name], res)
			}
		}
	}
	return t
}

// futurePath resolves the symlinks among the parents of a path as they will be after an apply: a declared link counts in place of the
// host's. known has the directories that are resolved already.
func (r *Reader) futurePath(p string, known map[string]string) string {
	dir := path.Dir(p)
	if known[dir] == "" {
		known[dir] = dir // ends a loop of links
		real, target := r.futurePath(dir, known), ""
		if link := r.byPath[dir]; link != nil {
			target = link.LinkTarget()
		} else if s, err := r.tree.StatUnchecked(real); err == nil && (s.UID == 0 || s.UID == r.cfg.Self) {
			target = s.Target
		}
		if target != "" {
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(real), target)
			}
			real = path.Dir(r.futurePath(path.Join(target, "x"), known))
		}
		known[dir] = real
	}
	return path.Join(known[dir], path.Base(p))
}

// withClaim adds what a resource declares to the claim on its path.
func (r *Reader) withClaim(ctx context.Context, c unpack.Claim, res *drift.Resource) unpack.Claim {
	declared := canonical.Members(res.Declared)
	gone := declared.Text("state") == absent
	part, err := r.renderedPart(ctx, res)
	edits, kind := err == nil && (res.Traits().Reads("line") || res.Traits().Render == drift.RenderEntry), fsys.KindFile
	if res.Traits().Render == drift.RenderDirectory {
		kind = fsys.KindDirectory
	}
	switch {
	case edits && gone:
		c.Edits = append(c.Edits, part.Remove)
	case edits:
		c.Edits = append(c.Edits, part.Put)
	case gone && res.Traits().Render == drift.RenderDownload:
		inner, _ := r.archiveAt(ctx, pathOf(res), "").PlanRemoval(r.tree) // it fails for a single file
		c.Whole, c.Absent, c.Force = true, true, inner.Extra == nil
	case gone:
		c.Whole, c.Absent, c.Force = true, true, kind != fsys.KindDirectory || res.Enables("force")
	case kind == fsys.KindDirectory && !res.Enables("only_declared"), res.Traits().Render == drift.RenderContent && res.Content == nil && declared.Get("content") == nil:
		c.Access, c.By, c.Recursive = kind, res.ID, res.Enables("recursive")
		c.Mode, c.Owner, c.Group = declared.Text("mode") != "", declared.Text("owner") != "", declared.Text("group") != ""
		c.Declared = func(o files.Owner) files.Owner {
			return r.withAccess(o, Access{Mode: declared.Text("mode"), Owner: declared.Text("owner"), Group: declared.Text("group")})
		}
	default:
		c.Whole = true
	}
	return c
}

// withAccess returns o with those parts of a that are set. An unknown account is left to the resource that names it.
func (r *Reader) withAccess(o files.Owner, a Access) files.Owner {
	if mode, err := parseMode(a.Mode); err == nil {
		o.Mode = mode
	}
	if a.Owner != "" {
		if uid, ok, err := r.cfg.Accounts.User(a.Owner); err == nil && ok {
			o.UID = uid
		}
	}
	if a.Group != "" {
		if gid, ok, err := r.cfg.Accounts.Group(a.Group); err == nil && ok {
			o.GID = gid
		}
	}
	return o
}
