package readers

import (
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/subpath"
)

const wildcards = "*?["

// installedService is a service of this host with what it reads.
type installedService struct {
	services.Service
	config services.Configuration
}

// reads reports whether a change of a path, or the removal of a directory there, can affect the service's test.
func (s installedService) reads(p string, isTree bool) bool {
	if s.Inspection != "" { // a directory is not one of its files
		return !isTree && s.Covers(p)
	}
	if s.Covers(p) || s.config.Mentions(p) {
		return true
	}
	return isTree && slices.ContainsFunc(slices.Concat(s.Paths, s.config.Loaded, s.config.Named), func(file string) bool { return subpath.Below(file, p) })
}

// installedServices returns the services of the table that the host has. Their configurations are read as the catalog declares them, so
// that the order of a plan's actions does not matter.
func (s *Survey) installedServices(ctx context.Context) []installedService {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.installed == nil {
		var all []installedService
		declared := declaredFiles{diskFiles: diskFiles{s.host}, catalog: s.host, ctx: ctx, at: s.resourcesByPath()}
		for _, service := range services.Installed(diskFiles{s.host}) {
			installed := installedService{Service: service}
			if service.Inspection == "" { // its files name no others
				installed.config = service.Configuration(declared)
			}
			all = append(all, installed)
		}
		s.installed = &all
	}
	return *s.installed
}

// findResourcesByPath returns the resources that write or remove a file or a link, by its path.
func (s *Survey) findResourcesByPath() map[string][]*drift.Resource {
	at := map[string][]*drift.Resource{}
	for _, res := range s.host.Resources() {
		if p := declares.FilePath(res); p != "" {
			at[p] = append(at[p], res)
		}
	}
	return at
}

// diskFiles implements services.Files for the host as it is. What cannot be read names no further files: the service
// is then known by its usual paths only, and its test reports the file.
type diskFiles struct{ disk Disk }

func (d diskFiles) Read(file string) []byte {
	text, err := d.disk.ReadSettings(file)
	if err != nil {
		return nil
	}
	return text
}

func (d diskFiles) Glob(pattern string) []string {
	found, err := d.disk.Glob(pattern)
	if err != nil {
		return nil
	}
	return slices.DeleteFunc(found, func(file string) bool { return !d.exists(file) })
}

// exists reports whether a path leads to something. Only a symlink needs a walk from the root.
func (d diskFiles) exists(file string) bool {
	s, err := d.disk.Tree().StatUnchecked(file)
	if err == nil && s.Kind == fsys.KindSymlink {
		s, _, err = d.disk.Tree().Follow(file)
	}
	return err == nil && s.Exists
}

func (d diskFiles) Resolve(file string) string {
	if s, real, err := d.disk.Tree().Follow(file); err == nil && s.Exists {
		return real
	}
	return file
}

// declaredFiles implements services.Files for the host with its declared files in place. Files that are declared absent stay, because their
// removal concerns whoever reads them now.
type declaredFiles struct {
	diskFiles
	catalog Catalog
	ctx     context.Context
	at      map[string][]*drift.Resource
}

func (d declaredFiles) Read(file string) []byte {
	file = d.Resolve(file)
	var planned *PathChange
	for _, res := range d.at[file] {
		c, err := d.catalog.Planned(d.ctx, res, planned)
		if err != nil || c.Kind != fsys.KindFile || d.catalog.KeepsContent(res) {
			return d.diskFiles.Read(file)
		}
		planned = &c
	}
	if planned == nil {
		return d.diskFiles.Read(file)
	}
	return planned.Content
}

func (d declaredFiles) Glob(pattern string) []string {
	found := d.diskFiles.Glob(pattern)
	if !strings.ContainsAny(pattern, wildcards) {
		if len(found) == 0 && d.at[pattern] != nil {
			return []string{pattern}
		}
		return found
	}
	fixed := pattern[:strings.IndexAny(pattern, wildcards)]
	for file := range d.at {
		if !strings.HasPrefix(file, fixed) {
			continue
		}
		if ok, _ := path.Match(pattern, file); ok {
			found = append(found, file)
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

func (d declaredFiles) Resolve(file string) string {
	res := d.catalog.Owner(file)
	if res == nil || res.LinkTarget() == "" {
		return d.diskFiles.Resolve(file)
	}
	target := res.LinkTarget()
	if !path.IsAbs(target) {
		target = path.Join(path.Dir(file), target)
	}
	return d.diskFiles.Resolve(path.Clean(target))
}
