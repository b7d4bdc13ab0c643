package compose

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/subpath"
)

// Version is what an input is like. A record keeps only its digest and its last change.
type Version struct {
	// Digest is empty if there is no file. It is keyed if the file is private, and Other is the digest of the other form.
	Digest string `json:"digest,omitempty"`
	Other  string `json:"-"`
	// Applied is when an apply last changed the input, and CTime when anything did, in nanoseconds since the epoch.
	Applied int64 `json:"applied,omitempty"`
	CTime   int64 `json:"-"`
}

// isRewritten reports whether an apply has changed the input since a record, even if it has the same content again.
func (v Version) isRewritten(was Version) bool { return v.Applied != 0 && v.Applied != was.Applied }

func (v Version) differs(was Version) bool {
	return v.Digest != was.Digest && (v.Other == "" || v.Other != was.Digest)
}

// record is what a project was last brought up with. That of a removed project has no inputs.
type record struct {
	Name string `json:"name"`
	Options
	Inputs   map[string]Version       `json:"inputs,omitempty"`
	Services map[string]serviceRecord `json:"services,omitempty"`
	// Containers are keyed by their ids.
	Containers map[string]containerRecord `json:"containers,omitempty"`
	// Resolved is nil in the records of gyrum 0.6.0.
	Resolved *resolvedRecord `json:"resolved,omitempty"`
	Kept     []keptObject    `json:"kept,omitempty"`
}

type serviceRecord struct {
	Containers int `json:"containers"`
	// Hash is the label config-hash of its containers, and Build the Digest of its Build.
	Hash  string `json:"hash,omitempty"`
	Build string `json:"build,omitempty"`
	// Image and ImageID are those of its containers.
	Image   string `json:"image,omitempty"`
	ImageID string `json:"image_id,omitempty"`
	// Earlier has the images that it had under other names, newest first.
	Earlier []namedImage `json:"earlier_images,omitempty"`
	// Builds has the last images that Compose has built for it, newest first.
	Builds []builtImage `json:"builds,omitempty"`
	// Anonymous has the targets of the anonymous volumes in its files. The others are those of its image.
	Anonymous []string `json:"anonymous,omitempty"`
}

type storedRecords struct {
	Format int `json:"format"`
	// Projects are keyed by their directories.
	Projects map[string]record `json:"projects"`
}

func readRecords(h Host) (map[string]record, error) {
	stored := storedRecords{Projects: map[string]record{}}
	_, err := state.Projects.Read(h.Tree(), h.StateDir(), &stored)
	if stored.Projects == nil {
		return map[string]record{}, err
	}
	return stored.Projects, err
}

func writeRecord(w Writer, dir string, r record) error {
	return w.EditState(func(files state.Writer) error {
		defer w.ProjectCache().Forget()
		records, err := readRecords(w)
		if err != nil {
			return err
		}
		records[dir] = r
		return state.Projects.Write(files, w.StateDir(), storedRecords{Format: state.Projects.Format, Projects: records})
	})
}

// newRecord returns the record of the present containers, which were created from some inputs.
func (p *project) newRecord(inputs map[string]Version) (record, error) {
	r := record{Name: p.name, Options: p.declared.Options, Inputs: inputs, Services: map[string]serviceRecord{}, Containers: map[string]containerRecord{}}
	for _, c := range p.containers {
		name := c.Compose.Service
		if !p.mayBeActive(name) {
			continue
		}
		service := serviceRecord{Containers: r.Services[name].Containers + 1, Hash: c.Compose.ConfigHash, Image: c.Image, ImageID: c.ImageID}
		service.Earlier = p.record.Services[name].imagesBesides(c.Image)
		service.Builds = p.record.Services[name].Builds
		if s := p.Services[name]; s != nil && s.Build != nil {
			service.Build = s.Build.Digest
		}
		if s := p.Services[name]; s != nil {
			service.Anonymous = s.anonymousTargets()
		}
		r.Services[name] = service
		r.Containers[c.ID] = p.recordOf(c)
		for _, file := range p.mountedInputs(c) {
			version, err := p.mountedVersion(file)
			if err != nil {
				return r, err
			}
			if _, isSource := r.Inputs[file]; !isSource {
				r.Inputs[file] = version
			}
		}
	}
	return r, nil
}

// mayBeActive reports whether a service is an active one of the definition, or may be in a part of it that is unknown.
func (p *project) mayBeActive(service string) bool {
	if p.active != nil {
		return p.active[service]
	}
	return p.isActive(service) || p.IsPartial && p.Services[service] == nil
}

func (p *project) versions(paths []string) (map[string]Version, error) {
	versions := map[string]Version{}
	for _, name := range paths {
		version, err := p.host.Version(name)
		if err != nil {
			return nil, err
		}
		versions[name] = version
	}
	return versions, nil
}

// configuration returns the inputs from which Compose creates the containers and their images.
func (p *project) configuration() []string {
	paths := slices.Clone(p.Sources)
	for name := range p.Services {
		paths = append(paths, p.buildInputs(name)...)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// buildInputs returns a service's Dockerfile, and what the catalog declares of its context.
func (p *project) buildInputs(service string) []string {
	if !p.isActive(service) || p.Services[service].Build == nil {
		return nil
	}
	build := p.Services[service].Build
	paths := []string{absolute(build.Context, build.Dockerfile)}
	for _, res := range p.host.Resources() {
		at := declares.Path(res)
		isFileInside := declares.FilePath(res) != "" && subpath.Below(at, build.Context) && !slices.Contains(p.Sources, at) && !slices.Contains(p.Mounted, at)
		overlaps := declares.Tree(res) && (subpath.Within(at, build.Context) || subpath.Within(build.Context, at))
		if isFileInside || overlaps {
			paths = append(paths, p.host.InputPath(res))
		}
	}
	if build.UsesVariables {
		paths = append(paths, p.EnvFiles...)
	}
	return paths
}

// changedInputs returns those of some versions that Compose may not have seen.
func (p *project) changedInputs(versions map[string]Version) (changed []string) {
	var seen int64 // when somebody else last let Compose read the files
	for _, c := range p.reconfigured() {
		seen = max(seen, c.Created.UnixNano())
	}
	for name, now := range versions {
		was := p.record.Inputs[name]
		isSeen := now.CTime != 0 && now.CTime < seen
		if now.isRewritten(was) || now.differs(was) && !isSeen {
			changed = append(changed, name)
		}
	}
	slices.Sort(changed)
	return changed
}

// reconfigured returns the containers of active services that were created with another configuration than the recorded one.
func (p *project) reconfigured() []docker.Container {
	return slices.DeleteFunc(slices.Clone(p.containers), func(c docker.Container) bool {
		was, isRecorded := p.record.Services[c.Compose.Service]
		if isRecorded {
			return was.Hash == c.Compose.ConfigHash
		}
		return !p.isActive(c.Compose.Service)
	})
}

// mountedFiles returns the single files that a container mounts, and that belong to the project or to the catalog.
func (p *project) mountedFiles(c docker.Container) (files []string) {
	for _, m := range c.Mounts {
		source := path.Clean(m.Source)
		isOwn := subpath.Below(source, p.declared.Path) || subpath.Below(source, c.Compose.WorkingDir) || p.host.Owner(source) != nil
		if m.Kind == "bind" && isOwn && isFile(p.host, source) {
			files = append(files, source)
		}
	}
	return files
}

// mountedInputs returns the files and the directories whose change restarts a container.
func (p *project) mountedInputs(c docker.Container) []string {
	return slices.Concat(p.mountedFiles(c), p.mountedConfiguration(c))
}

// inodePrefix begins the digest of a mounted file whose content the catalog does not declare. A container may write to such a file, and
// it sees what others write in place. So only a replacement counts.
const inodePrefix = "inode "

func (p *project) mountedVersion(file string) (Version, error) {
	if !isFile(p.host, file) {
		return p.directoryVersion(file)
	}
	owner := p.host.Owner(file)
	isDeclared := owner != nil && !declares.Part(owner) && !owner.Enables("once") && (declares.Content(owner) || owner.Traits().Render != drift.RenderContent)
	if isDeclared || slices.Contains(p.Sources, file) {
		return p.host.Version(file)
	}
	s, _, err := p.host.Tree().Follow(file)
	if err != nil {
		return Version{}, err
	}
	applied, err := p.host.LastApplied(file)
	return Version{Digest: fmt.Sprint(inodePrefix, s.Ino), Applied: applied, CTime: s.CTime}, err
}

// staleMounts returns the replaced inputs and the recreated directories of a container that runs.
func (p *project) staleMounts(c docker.Container) ([]string, error) {
	if c.Status != docker.Up {
		return nil, nil
	}

	replaced, err := p.replacedMounts(c)
	if err != nil {
		return nil, err
	}
	recreated, err := p.recreatedDirectories(c)
	return append(replaced, recreated...), err
}

// replacedMounts returns the mounted inputs that have changed since a container was last started.
func (p *project) replacedMounts(c docker.Container) (stale []string, err error) {
	started := c.Started.UnixNano()
	for _, file := range p.mountedInputs(c) {
		now, err := p.mountedVersion(file)
		if err != nil {
			return nil, err
		}
		was, isRecorded := p.record.Inputs[file]
		isInode := strings.HasPrefix(now.Digest, inodePrefix)
		isComparable := !isInode && !isRecorded || isRecorded && isInode == strings.HasPrefix(was.Digest, inodePrefix)
		if now.isRewritten(was) && now.Applied >= started || isComparable && now.differs(was) && now.CTime >= started {
			stale = append(stale, file)
		}
	}
	return stale, nil
}
