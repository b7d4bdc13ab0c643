package host

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// plannedChanges returns the paths of some resources as they will be. Large files are left out unless a validator may need them.
func (r *Reader) plannedChanges(ctx context.Context, resources []drift.Resource) ([]readers.PathChange, error) {
	var changes []readers.PathChange
	at := map[string]int{} // the change of each path
	validated := slices.ContainsFunc(r.ordered, readers.HasValidator)
	for i := range resources {
		res := r.resources[resources[i].ID]
		if res == nil || pathOf(res) == "" || !validated && r.streamed(res) != nil {
			continue
		}
		var before *readers.PathChange
		if n, known := at[pathOf(res)]; known {
			before = &changes[n]
		}
		c, err := r.planned(ctx, res, before)
		if err != nil {
			return nil, err
		}
		if before != nil {
			*before = c
			continue
		}
		at[c.Path] = len(changes)
		changes = append(changes, c)
	}
	return changes, nil
}

// planned returns a resource's path as it will be. before is what another resource makes of the path, for a file with
// managed lines; otherwise it is nil.
func (r *Reader) planned(ctx context.Context, res *drift.Resource, before *readers.PathChange) (readers.PathChange, error) {
	c, render, gone := readers.PathChange{Path: pathOf(res)}, res.Traits().Render, res.Text("state") == absent
	d := declaredAccess(res)
	if render == drift.RenderLines || render == drift.RenderEntry {
		return r.plannedLine(ctx, res, c, before, gone)
	}
	if gone {
		return c, nil
	}
	o := files.Owner{Mode: 0o644}
	if s, err := r.tree.Stat(c.Path); err == nil && s.Exists && s.Kind != fsys.KindSymlink {
		o = files.Owner{Mode: s.Mode, UID: s.UID, GID: s.GID}
	} else if render == drift.RenderDirectory {
		o.Mode = 0o755
	} else if len(res.Secrets) > 0 {
		o.Mode = 0o600
	}
	if mode, err := parseMode(d.Mode); err == nil || res.LinkTarget() != "" { // a symlink has none
		o.Mode = mode
	}
	// An account that does not exist yet comes with an earlier item. Until then the file is root's.
	if d.Owner != "" {
		o.UID, _, _ = r.cfg.Accounts.User(d.Owner)
	}
	if d.Group != "" {
		o.GID, _, _ = r.cfg.Accounts.Group(d.Group)
	}
	c.Mode, c.UID, c.GID = o.Mode, o.UID, o.GID
	_, content := r.newContent(res)
	switch {
	case content == nil && (render == drift.RenderContent || render == drift.RenderNone && res.Traits().OwnsA(drift.File)):
		return r.plannedAccess(c, before, d.Mode != "", d.Owner != "", d.Group != "")
	case res.LinkTarget() != "":
		c.Kind, c.Target = fsys.KindSymlink, res.LinkTarget()
	case content == nil:
		c.Kind = fsys.KindDirectory
	default:
		c.Kind = fsys.KindFile
		var err error
		if c.Content, err = content(ctx, res); err != nil {
			return c, err
		}
	}
	return c, nil
}

// plannedAccess returns a file that keeps its content, with those of mode, owner and group that change.
func (r *Reader) plannedAccess(c readers.PathChange, before *readers.PathChange, mode, owner, group bool) (readers.PathChange, error) {
	var content []byte
	var has files.Owner
	var err error
	if before != nil { // a line changes the file, too
		content, has = before.Content, files.Owner{Mode: before.Mode, UID: before.UID, GID: before.GID}
	} else if content, has, err = r.tree.ReadToEdit(c.Path, drift.MaxContentSize); errors.Is(err, fs.ErrNotExist) {
		return readers.PathChange{Path: c.Path}, nil // a package or a command brings it
	}
	c.Kind, c.Content = fsys.KindFile, content
	if !mode {
		c.Mode = has.Mode
	}
	if !owner {
		c.UID = has.UID
	}
	if !group {
		c.GID = has.GID
	}
	return c, err
}

// plannedLine returns a file as it will be with a managed line, or without it.
func (r *Reader) plannedLine(ctx context.Context, res *drift.Resource, c readers.PathChange, before *readers.PathChange, absent bool) (readers.PathChange, error) {
	part, err := r.renderedPart(ctx, res)
	if err != nil {
		return c, err
	}
	if before != nil {
		c = *before
	} else {
		content, owner, err := r.tree.ReadToEdit(c.Path, maxLineFile)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return c, err
		}
		if makes := newFile(res); err != nil && makes != nil {
			owner = r.inFolder(c.Path, *makes)
		}
		c.Kind, c.Content, c.Mode, c.UID, c.GID = fsys.KindFile, content, owner.Mode, owner.UID, owner.GID
	}
	if absent {
		c.Content, err = part.Remove(c.Content)
		return c, err
	}
	c.Content, err = part.Put(c.Content)
	return c, err
}
