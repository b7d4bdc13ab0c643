// Package compose observes and changes Docker Compose projects. A query reads files and the
// containers that internal/system/docker reports, and runs no program. Only a change runs Docker
// and Compose.
package compose

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
)

// The states of a project.
const up, stopped, absent = "up", "stopped", "absent"

// Host is what a query needs of engine/host.
type Host interface {
	livestate.Host
	StateDir() string
	Docker() docker.Reader
	ProjectCache() *Cache
	// UnitOwner returns the resource that declares a unit, or nil.
	UnitOwner(name string) *drift.Resource
	// InputPath returns the path by which the log of changed inputs knows a resource.
	InputPath(res *drift.Resource) string
	// Version returns what an input is like now.
	Version(path string) (Version, error)
	// LastApplied returns only Version.Applied, and does not read the file.
	LastApplied(path string) (int64, error)
	// LastAppliedWithin is LastApplied for a path and everything below it.
	LastAppliedWithin(path string) (int64, error)
	// KeyedDigest returns a digest that reveals nothing without the host's key, or "" while there is no key.
	KeyedDigest(content []byte) (string, error)
	// PlannedContent returns the content that a resource gives to a whole file, or nil if it removes the file. It reports false if the
	// file stays as it is, or if the content is unknown.
	PlannedContent(ctx context.Context, path string) (content []byte, isPlanned bool)
	// Probe returns why a resource fails its health probe, or "". With wait, it first waits for as long as the probe allows.
	Probe(ctx context.Context, res *drift.Resource, wait bool) (string, error)
}

// Cache keeps the containers and the records for all projects of a check. The zero value is empty.
type Cache struct {
	mu      sync.Mutex
	daemon  func() (docker.State, error)
	records func() (map[string]record, error)
	// realPaths spares each project from resolving the directories of all containers.
	realPaths sync.Map
	// tags is held while a project is brought up that shares the tag of an image with another one.
	tags sync.Mutex
}

// Forget empties the cache.
func (c *Cache) Forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.daemon = nil
	c.records = nil
	c.realPaths.Clear()
}

func (c *Cache) read(ctx context.Context, h Host) (docker.State, map[string]record, error) {
	c.mu.Lock()
	if c.daemon == nil {
		c.daemon = sync.OnceValues(func() (docker.State, error) { return h.Docker().Survey(ctx) })
		c.records = sync.OnceValues(func() (map[string]record, error) { return readRecords(h) })
	}
	readDaemon, read := c.daemon, c.records
	c.mu.Unlock()
	daemon, err := readDaemon()
	if err != nil {
		return daemon, nil, fault.Of(err)
	}
	records, err := read()
	return daemon, records, err
}

// Options are the declared fields that select a project's configuration.
type Options struct {
	Files    []string `json:"files,omitempty"`
	Profiles []string `json:"profiles,omitempty"`
	EnvFile  string   `json:"env_file,omitempty"`
	Exports  string   `json:"exports,omitempty"`
}

func (o Options) equal(other Options) bool {
	return slices.Equal(o.Files, other.Files) && slices.Equal(o.Profiles, other.Profiles) && o.EnvFile == other.EnvFile && o.Exports == other.Exports
}

type declaration struct {
	Path  string `json:"path"`
	Name  string `json:"name"`
	State string `json:"state"`
	// ConfigDirs are no Options, since they do not change what Compose resolves.
	ConfigDirs []string `json:"config_dirs"`
	Options
}

func declarationOf(res *drift.Resource) (declaration, error) {
	var d declaration
	err := livestate.Decode(res, &d)
	d.Path = path.Clean(d.Path)
	return d, err
}

// project is a declared project as the host has it.
type project struct {
	host     Host
	declared declaration
	*Definition
	daemon docker.Daemon
	// record is that of the last up. Its Inputs are nil if there was none.
	record record
	name   string
	// containers are those of its services. others are the rest of the host's, without one-off containers.
	containers, others []docker.Container
	// all has every container of the host.
	all []docker.Container
	// obstacle is why the project must not be brought up.
	obstacle string
	// formerDir is another directory from which containers with its name come. Unless there is an obstacle, it has no project any more.
	formerDir string
}

// find returns a project. read supplies its files.
func find(ctx context.Context, h Host, res *drift.Resource, read ReadFile) (*project, error) {
	declared, err := declarationOf(res)
	if err != nil {
		return nil, err
	}
	daemon, records, err := h.ProjectCache().read(ctx, h)
	if err != nil {
		return nil, err
	}
	definition, err := Load(declared.Path, declared.Options, read)
	if err != nil {
		return nil, err
	}
	p := &project{host: h, declared: declared, Definition: definition, daemon: daemon.Daemon, all: daemon.Containers, record: records[declared.Path]}
	p.claim(daemon.Containers)
	return p, nil
}

// plannedFiles reads the files of a host as its catalog will leave them.
func plannedFiles(ctx context.Context, h Host) ReadFile {
	return func(p string) ([]byte, error) {
		content, isPlanned := h.PlannedContent(ctx, p)
		if isPlanned {
			return content, nil
		}
		return h.ReadSettings(p)
	}
}

// claim decides the project's name, and which containers are its own.
func (p *project) claim(all []docker.Container) {
	dir := p.resolved(p.declared.Path)
	var here []docker.Container
	var names []string
	for _, c := range all {
		switch {
		case c.Compose.Project == "" || c.Compose.OneOff:
		case p.resolved(c.Compose.WorkingDir) == dir:
			here = append(here, c)
			names = append(names, c.Compose.Project)
		default:
			p.others = append(p.others, c)
		}
	}
	slices.Sort(names)
	p.chooseName(slices.Compact(names))
	p.containers = slices.DeleteFunc(here, func(c docker.Container) bool { return c.Compose.Project != p.name })
	for _, c := range p.others {
		if c.Compose.Project != p.name {
			continue
		}
		from := cmp.Or(c.Compose.WorkingDir, "an unknown directory")
		isTaken := p.hasFiles(c)
		if isTaken || p.isActive(c.Compose.Service) || len(p.containers) == 0 { // a move leaves the inactive services behind
			p.formerDir = from
		}
		if isTaken {
			p.obstacle = fmt.Sprintf("the name %s belongs to the project in %s, whose containers and volumes it would take over; "+
				"declare another name, or remove that project first", p.name, from)
		}
	}
}

// chooseName gets the names of the projects that have containers from the directory.
func (p *project) chooseName(existing []string) {
	p.name = p.DefaultName
	switch {
	case p.declared.Name != "":
		p.name = p.declared.Name
	case len(existing) == 1:
		p.name = existing[0]
	case p.record.Name != "":
		p.name = p.record.Name
	}
	switch {
	case len(existing) > 0 && !slices.Contains(existing, p.name):
		p.obstacle = fmt.Sprintf("the containers from this directory belong to the project %s, and the name %s would get new, empty volumes; "+
			"declare the existing name, or remove that project first", strings.Join(existing, " and "), p.name)
	case p.name == "":
		p.obstacle = "Compose derives no name from this directory; declare name"
	}
}

// hasFiles reports whether a Compose file from which a container was created may still exist.
func (p *project) hasFiles(c docker.Container) bool {
	files := configFilesOf(c)
	return len(files) == 0 || slices.ContainsFunc(files, func(file string) bool {
		s, _, err := p.host.Tree().Follow(file)
		return err != nil || s.Exists
	})
}

func configFilesOf(c docker.Container) (files []string) {
	for _, file := range c.Compose.ConfigFiles {
		files = append(files, absolute(c.Compose.WorkingDir, file))
	}
	return files
}

// resolved returns a path without symlinks, or as it is if it cannot be followed.
func (p *project) resolved(name string) string {
	cache := &p.host.ProjectCache().realPaths
	if known, isKnown := cache.Load(name); isKnown {
		return known.(string)
	}
	s, real, err := p.host.Tree().Follow(name)
	if err != nil || !s.Exists {
		real = path.Clean(name)
	}
	cache.Store(name, real)
	return real
}

// isFile reports whether a path leads to a regular file that this user can see.
func isFile(h Host, p string) bool {
	s, _, err := h.Tree().Follow(p)
	return err == nil && s.Kind == fsys.KindFile
}
