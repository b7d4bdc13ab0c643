package host

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/livestate"
	"gyrum.ai/internal/services"
	"gyrum.ai/internal/subpath"
)

// installedService is a service of this host with what it reads.
type installedService struct {
	services.Service
	config services.Configuration
}

// reads reports whether a change of a path, or the removal of a directory there, can affect the service's test.
func (s installedService) reads(p string, isTree bool) bool {
	if s.Covers(p) || s.config.Mentions(p) {
		return true
	}
	return isTree && slices.ContainsFunc(slices.Concat(s.Paths, s.config.Loaded, s.config.Named), func(file string) bool { return subpath.Below(file, p) })
}

// serviceCache holds what was found out about services until the reader forgets its answers. Each part is read on first use.
type serviceCache struct {
	mu           sync.Mutex
	installed    *[]installedService
	commandLines map[string][]string
	// ofDirectory has the results of unitsOfPackages.
	ofDirectory map[string][]string
	due         *dueLoads
}

func (c *serviceCache) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.installed, c.commandLines, c.due = nil, nil, nil
	c.ofDirectory = nil
}

// installedServices returns the services of the table that the host has. Their configurations are read as the catalog declares them, so
// that the order of a plan's actions does not matter.
func (r *Reader) installedServices(ctx context.Context) []installedService {
	r.services.mu.Lock()
	defer r.services.mu.Unlock()
	if r.services.installed == nil {
		var all []installedService
		declared := declaredFiles{diskFiles: diskFiles{r}, ctx: ctx, at: r.resourcesByPath()}
		for _, s := range services.Installed(diskFiles{r}) {
			all = append(all, installedService{s, s.Configuration(declared)})
		}
		r.services.installed = &all
	}
	return *r.services.installed
}

// resourcesByPath returns the resources that write or remove a file or a link, by its path.
func (r *Reader) resourcesByPath() map[string][]*drift.Resource {
	at := map[string][]*drift.Resource{}
	for _, res := range r.ordered {
		if p := filePathOf(res); p != "" {
			at[p] = append(at[p], res)
		}
	}
	return at
}

// filePathOf returns the path of a resource that is a file, a part of one or a link, and otherwise "".
func filePathOf(res *drift.Resource) string {
	render := res.Traits().Render
	if render == drift.RenderDirectory || render == drift.RenderGit || res.Enables("unpack") || livestate.IsMount(res) {
		return ""
	}
	return pathOf(res)
}

// diskFiles implements services.Files for the host as it is. What cannot be read names no further files.
type diskFiles struct{ r *Reader }

func (d diskFiles) Read(file string) []byte {
	text, _ := d.r.readSettings(file)
	return text
}

func (d diskFiles) Glob(pattern string) []string {
	found, _ := d.r.expandGlob(pattern)
	return slices.DeleteFunc(found, func(file string) bool {
		s, _, err := d.r.own.Follow(file)
		return err != nil || !s.Exists
	})
}

func (d diskFiles) Resolve(file string) string {
	if s, real, err := d.r.own.Follow(file); err == nil && s.Exists {
		return real
	}
	return file
}

// declaredFiles implements services.Files for the host with its declared files in place. Files that are declared absent stay, because their
// removal concerns whoever reads them now.
type declaredFiles struct {
	diskFiles
	ctx context.Context
	at  map[string][]*drift.Resource
}

func (d declaredFiles) Read(file string) []byte {
	file = d.Resolve(file)
	var planned *PathChange
	for _, res := range d.at[file] {
		c, err := d.r.planned(d.ctx, res, planned)
		if err != nil || c.Kind != fsys.KindFile || d.r.keepsContent(res) {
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
	if !hasWildcard(pattern) {
		if len(found) == 0 && d.at[pattern] != nil {
			return []string{pattern}
		}
		return found
	}
	fixed := pattern[:strings.IndexAny(pattern, "*?[")]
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
	res := d.r.byPath[file]
	if res == nil || res.LinkTarget() == "" {
		return d.diskFiles.Resolve(file)
	}
	target := res.LinkTarget()
	if !path.IsAbs(target) {
		target = path.Join(path.Dir(file), target)
	}
	return d.diskFiles.Resolve(path.Clean(target))
}
