package host

import (
	"context"
	"path"
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/unpack"
	"gyrum.ai/internal/subpath"
)

// A checkout and an archive change many files in one effect. These functions give them the tests and warnings of other files.

// The copy on which a test runs is in memory. It gets the files that a service is known to read, and others only within these limits.
const (
	maxPreviewedFile = 1 << 20
	maxPreviewedTree = 64 << 20
)

// admitTree returns a function that refuses the changes of an effect if they break a service, and records which loads they make due.
func (w *Writer) admitTree(ctx context.Context, e Effect) unpack.Admit {
	return func(pending []unpack.Pending) error {
		var changes []*change
		for _, p := range pending {
			if p.Kind != fsys.KindDirectory {
				changes = append(changes, &change{Effect: Effect{Resource: e.Resource, Target: p.Path}, file: &fileChange{content: true, inTree: true}})
			}
		}
		if readings := w.r.readingsOf(ctx, touchedBy(changes)); len(readings) > 0 {
			paths, err := w.previewOfTree(pending, readings)
			if err != nil {
				return err
			}
			if _, err := w.testReaders(ctx, changes, paths); err != nil {
				return err
			}
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.markLoadsDue(ctx, changes)
	}
}

// testRemovalOfTree returns an error if a service needs something in the target of an effect.
func (w *Writer) testRemovalOfTree(ctx context.Context, e Effect) error {
	_, err := w.testReaders(ctx, []*change{{Effect: e, file: &fileChange{final: true}}}, nil)
	return err
}

// previewOfTree returns the new states of the paths.
func (w *Writer) previewOfTree(pending []unpack.Pending, readings []*reading) ([]PathChange, error) {
	var paths []PathChange
	total := int64(0)
	for _, p := range pending {
		c := PathChange{Path: p.Path, From: p.Staged, Kind: p.Kind, Mode: p.Owner.Mode, UID: p.Owner.UID, GID: p.Owner.GID}
		var size int64
		switch {
		case p.Staged != "":
			s, err := w.r.tree.Stat(p.Staged)
			if err != nil {
				return nil, err
			}
			size = s.Size
		case p.Kind == fsys.KindFile || p.Kind == fsys.KindSymlink:
			content, err := p.Content()
			if err != nil {
				return nil, err
			}
			size = int64(len(content))
			if p.Kind == fsys.KindFile {
				c.Content = content
			} else {
				c.Target = string(content)
			}
		}
		isRead := slices.ContainsFunc(readings, func(one *reading) bool { return one.paths[p.Path] })
		fits := size <= maxPreviewedFile && total+size <= maxPreviewedTree
		if fits || isRead && size <= drift.MaxContentSize {
			total += size
			paths = append(paths, c)
		}
	}
	return paths, nil
}

func isTreeResource(res *drift.Resource) bool {
	return res.Traits().Render == drift.RenderGit || res.Enables("unpack")
}

// treeAround returns the checkout or archive in which a path lies, or nil.
func (r *Reader) treeAround(p string) *drift.Resource {
	for dir := path.Dir(p); len(dir) > 1; dir = path.Dir(dir) {
		if res := r.byPath[dir]; res != nil && isTreeResource(res) {
			return res
		}
	}
	return nil
}

// loadedFilesIn returns one file or pattern in a checkout or an archive for each service that loads any.
func (r *Reader) loadedFilesIn(ctx context.Context, res *drift.Resource) (files []string) {
	for _, s := range r.installedServices(ctx) {
		i := slices.IndexFunc(s.config.Loaded, func(file string) bool { return subpath.Below(file, pathOf(res)) })
		if i >= 0 {
			files = append(files, s.config.Loaded[i])
		}
	}
	slices.Sort(files)
	return slices.Compact(files)
}
