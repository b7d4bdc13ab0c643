package readers

import (
	"context"
	"path"
	"slices"

	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

// The copy on which a test runs is in memory. It gets the files that a service is known to read, and others only within these limits.
const (
	maxPreviewedFile = 1 << 20
	maxPreviewedTree = 64 << 20
)

// PreviewOfTree returns the new states of the paths in a checkout or an archive.
func (s *Survey) PreviewOfTree(pending []unpack.Pending, tests []*Test) ([]PathChange, error) {
	var paths []PathChange
	total := int64(0)
	for _, p := range pending {
		c := PathChange{Path: p.Path, From: p.Staged, Kind: p.Kind, Mode: p.Owner.Mode, UID: p.Owner.UID, GID: p.Owner.GID}
		var size int64
		switch {
		case p.Staged != "":
			staged, err := s.host.ResourceTree().Stat(p.Staged)
			if err != nil {
				return nil, err
			}
			size = staged.Size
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
		isRead := AnyReads(tests, p.Path)
		fits := size <= maxPreviewedFile && total+size <= maxPreviewedTree
		if fits || isRead && size <= drift.MaxContentSize {
			total += size
			paths = append(paths, c)
		}
	}
	return paths, nil
}

// treeAround returns the checkout or archive in which a path lies, or nil.
func (s *Survey) treeAround(p string) *drift.Resource {
	for dir := path.Dir(p); len(dir) > 1; dir = path.Dir(dir) {
		if res := s.host.Owner(dir); res != nil && declares.Tree(res) {
			return res
		}
	}
	return nil
}

// loadedFilesIn returns one file or pattern in a checkout or an archive for each service that loads any.
func (s *Survey) loadedFilesIn(ctx context.Context, res *drift.Resource) (files []string) {
	for _, service := range s.installedServices(ctx) {
		i := slices.IndexFunc(service.config.Loaded, func(file string) bool { return subpath.Below(file, declares.Path(res)) })
		if i >= 0 {
			files = append(files, service.config.Loaded[i])
		}
	}
	slices.Sort(files)
	return slices.Compact(files)
}
