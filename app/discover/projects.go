package discover

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/subpath"
)

// project is a Compose project with the files that its labels name.
type project struct {
	inventory.Project
	*compose.Definition
	// options has only what differs from Compose's defaults.
	options compose.Options
	shared  []compose.Shared
	role    *Role
	// passwords are the variables that its files use as passwords.
	passwords []string
	// unset has the variables that its Compose files use and no file defines, each with its lines.
	unset map[string]string
	// configDirs are the mounted directories that its role has as configuration.
	configDirs []string
}

// projects makes a role for each Compose project, and lists the other containers.
func (p *proposal) projects() {
	for _, found := range p.m.facts.Docker.Projects() {
		if p.skips("compose:" + found.WorkingDir) {
			continue
		}
		r := p.roleOfProject(found)
		if p.has("compose:" + found.WorkingDir) {
			_, _ = p.addProject(r, found) // a check reports what is wrong with a declared project
			continue
		}
		what := "the Compose project " + found.Project
		if file := p.declaredComposeFile(found); file != "" {
			why := "the catalog declares " + file + " already, so a unit or a command may manage its containers, and the project must not have two managers"
			r.Omitted = append(r.Omitted, Omission{What: what, Reason: Skipped, Detail: why, Adopt: []string{"compose:" + found.WorkingDir}})
			continue
		}
		proj, err := p.addProject(r, found)
		if err != nil {
			r.omit(what, Unsupported, err.Error())
			continue
		}
		x := proj.resource()
		if why := p.m.objection(proj); why != "" {
			r.Omitted = append(r.Omitted, Omission{What: "the state of " + what, Reason: Skipped, Detail: why, Adopt: []string{x.ID()}})
			continue
		}
		r.Resources = append(r.Resources, x)
		r.upToDate = append(r.upToDate, x.ID())
	}
	p.singleContainers()
}

// declaredComposeFile returns one of a project's Compose files that the catalog provides, itself or in a checkout, or "".
func (p *proposal) declaredComposeFile(found inventory.Project) string {
	for _, file := range p.m.labelledFiles(found, found.ConfigFiles) {
		isFile := func(path string) bool { return p.m.resolved(path) == p.m.resolved(file) }
		isCheckout := func(res drift.Resource) bool {
			return res.Type == "git" && subpath.Within(file, p.m.resolved(res.Text("path")))
		}
		if slices.ContainsFunc(p.known.Paths, isFile) || slices.ContainsFunc(p.known.Resources, isCheckout) {
			return file
		}
	}
	return ""
}

// takeProject also declares a project to which projects objects, unless its containers differ from its files. The first apply then brings
// it up.
func (p *proposal) takeProject(dir string) (*Role, []Resource, error) {
	all := p.m.facts.Docker.Projects()
	at := slices.IndexFunc(all, func(found inventory.Project) bool { return found.WorkingDir == p.m.resolved(filepath.Clean(dir)) })
	if at < 0 {
		return nil, nil, fmt.Errorf("no container of a Compose project is known to come from %s; give the project's directory, and start Docker if it is stopped", dir)
	}
	if why := p.m.undeployed[all[at].Project]; why != "" {
		return nil, nil, fmt.Errorf("the Compose project in %s cannot be declared yet: %s", dir, why)
	}
	r := p.roleOfProject(all[at])
	proj, err := p.addProject(r, all[at])
	if err != nil {
		return nil, nil, fmt.Errorf("the Compose project in %s cannot be declared: %w", dir, err)
	}
	x := proj.resource()
	r.upToDate = append(r.upToDate, x.ID())
	return r, []Resource{x}, nil
}

// roleOfProject keeps a project out of the role of a package or of the system that has the same name.
func (p *proposal) roleOfProject(found inventory.Project) *Role {
	name := RoleName(found.Project)
	if p.m.packages[name] != nil || slices.Contains([]string{roleDocker, roleSystem, roleTools, roleUsers, "apt", "base"}, name) {
		name += "-compose"
	}
	return p.role(name, "The Compose project in "+found.WorkingDir+".")
}

// addProject adds everything that a project needs to a role, except for the project's own resource.
func (p *proposal) addProject(r *Role, found inventory.Project) (*project, error) {
	for _, other := range p.composed {
		if other.WorkingDir == found.WorkingDir && other.Project.Project != found.Project {
			return nil, fmt.Errorf("it shares the directory %s with the project %s; give it a directory of its own", found.WorkingDir, other.Project.Project)
		}
	}
	proj, err := p.m.readProject(found)
	if err != nil {
		return nil, err
	}
	proj.role = r
	p.composed = append(p.composed, proj)
	p.addProjectFiles(proj)
	p.needDocker(proj)
	return proj, nil
}

func (m *Machine) readProject(found inventory.Project) (*project, error) {
	dir := found.WorkingDir
	files := m.labelledFiles(found, found.ConfigFiles)
	if len(files) == 0 || !filepath.IsAbs(dir) || slices.Contains(found.ConfigFiles, "-") {
		return nil, errors.New("its containers do not name their Compose file; bring it up once from a file on this host")
	}
	for _, file := range files {
		_, err := m.stat(file)
		if err != nil || volatile().MatchString(file) {
			return nil, errors.New(m.whereIs(file))
		}
	}
	proj := &project{Project: found}
	envFiles := m.labelledFiles(found, found.EnvironmentFiles)
	if len(envFiles) > 1 {
		return nil, errors.New("it was brought up with more than one --env-file; join them, and bring it up again")
	}
	if len(envFiles) == 1 && envFiles[0] != dir+"/.env" {
		proj.options.EnvFile = relativeTo(dir, envFiles[0])
	}
	err := proj.load(m)
	if err == nil && !slices.Equal(proj.Files, files) {
		for _, file := range files {
			proj.options.Files = append(proj.options.Files, relativeTo(dir, file))
		}
		err = proj.load(m)
	}
	if err != nil {
		return nil, err
	}
	proj.options.Profiles = proj.ProfilesOf(proj.Containers)
	err = proj.load(m)
	if err != nil {
		return nil, err
	}
	err = proj.readVariables(m)
	if err != nil {
		return nil, err
	}
	proj.shared, err = proj.SharedBy(found.Project, m.readSource)
	return proj, err
}

func (proj *project) load(m *Machine) (err error) {
	proj.Definition, err = compose.Load(proj.WorkingDir, proj.options, m.readSource)
	return err
}

// readSource is a compose.ReadFile.
func (m *Machine) readSource(path string) ([]byte, error) {
	_, raw, err := readFile(m.host.path(m.resolved(path)))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return raw, err
}

// labelledFiles returns the files of a label as absolute paths. Compose 1 records them relative to the directory in which it was run,
// which no label has. The project's directory is that of the first Compose file, unless --project-directory has named another.
func (m *Machine) labelledFiles(found inventory.Project, names []string) (files []string) {
	for _, name := range names {
		file := name
		if !filepath.IsAbs(name) {
			file = filepath.Join(found.WorkingDir, name)
		}
		if len(found.ConfigFiles) > 0 && !filepath.IsAbs(name) {
			rest, err := filepath.Rel(filepath.Dir(found.ConfigFiles[0]), name)
			if err == nil && m.look(filepath.Join(found.WorkingDir, rest)) != nil {
				file = filepath.Join(found.WorkingDir, rest)
			}
		}
		files = append(files, filepath.Join(m.resolved(filepath.Dir(file)), filepath.Base(file)))
	}
	return files
}

func relativeTo(dir, file string) string { return strings.TrimPrefix(file, dir+"/") }

// whereIs describes a Compose file that the host lacks. A manager such as Portainer runs Compose in its own container.
func (m *Machine) whereIs(file string) string {
	for _, c := range m.facts.Docker.Containers {
		for _, mount := range c.Mounts {
			onHost := filepath.Join(mount.Source, strings.TrimPrefix(file, mount.Destination))
			if subpath.Within(file, mount.Destination) && onHost != file && m.look(onHost) != nil {
				return fmt.Sprintf("the container %s manages it, and has its Compose file in %s; bring it up with the same name from a directory of this host", c.Name, onHost)
			}
		}
	}
	return "its Compose file " + file + " is gone or temporary; bring it up with the same name from a lasting directory"
}

func (proj *project) resource() Resource {
	x := NewResource("compose", "path", proj.WorkingDir)
	x.SetUnless("name", proj.Project.Project, proj.DefaultName)
	if proj.options.Files != nil {
		x.Set("files", proj.options.Files)
	}
	x.SetUnless("env_file", proj.options.EnvFile, "")
	if proj.options.Profiles != nil {
		x.Set("profiles", proj.options.Profiles)
	}
	if proj.configDirs != nil {
		x.Set("config_dirs", sortedSet(proj.configDirs))
	}
	if !compose.Runs(proj.Containers) {
		x.Set("state", "stopped")
	}
	return x
}

// objection returns why the first apply, or the next deployment, would do something to a project that nobody has asked for.
func (m *Machine) objection(proj *project) string {
	var mounted []string
	for _, path := range proj.Mounted {
		mounted = append(mounted, m.resolved(path))
	}
	lacksMount := slices.ContainsFunc(proj.Mounted, func(path string) bool { return m.look(path) == nil && !m.isDirectory(path) })
	for _, b := range m.host.binds(m.facts.Docker, proj.Containers) {
		if lacksMount && !slices.Contains(mounted, b.path) {
			return "it mounts " + b.source + ", but its files lead to another path when root reads them; replace ~ and the variables of your shell in them"
		}
	}
	if why := m.undeployed[proj.Project.Project]; why != "" {
		return why
	}
	seen := map[string]bool{}
	for _, c := range proj.Containers {
		name := c.Compose.Service
		if seen[name] && proj.Services[name] != nil && !proj.Services[name].IsScaled {
			return name + " has several containers, as after --scale, and a deployment would keep only one; set its deploy.replicas in the Compose file"
		}
		seen[name] = true
	}
	if trouble := proj.Trouble(proj.Containers); trouble != "" && compose.Runs(proj.Containers) {
		return trouble + "; repair it, or let an apply bring it up"
	}
	return ""
}

func (m *Machine) isDirectory(path string) bool {
	info, err := m.stat(m.resolved(path))
	return err == nil && info.IsDir()
}

// linkProjects lets each project follow the roles of what it mounts and of the networks and volumes that it expects, and lets the units
// that bring it up follow the project.
func (p *proposal) linkProjects() {
	for _, proj := range p.composed {
		r := proj.role
		for _, name := range p.unitsOf(proj) {
			p.roles[name].after = append(p.roles[name].after, r)
		}
		for _, path := range slices.Concat(proj.Sources, proj.Mounted) {
			r.after = append(r.after, p.find(func(x Resource) bool { return !isOfSystem(path, p.m.facts.Docker) && subpath.Within(x.path(), path) }))
		}
		for _, s := range proj.shared {
			creates := func(other *project) bool {
				return slices.Contains(other.shared, compose.Shared{Kind: s.Kind, Name: s.Name})
			}
			switch at := slices.IndexFunc(p.composed, creates); {
			case s.IsExternal && at >= 0:
				r.after = append(r.after, p.composed[at].role)
			case s.IsExternal && !p.has("compose:"+proj.WorkingDir):
				r.omit("the Docker "+s.Kind+" "+s.Name, Unsupported, "Compose does not create it; on another host, run docker "+s.Kind+" create first")
			}
		}
	}
}

// unitsOf returns the roles with an added unit that runs Compose for a project.
func (p *proposal) unitsOf(proj *project) (roles []string) {
	isInside := func(path string) bool { return subpath.Within(path, proj.WorkingDir) }
	for name, units := range p.units {
		bringsUp := func(u *unit) bool {
			return p.m.runsDocker(u) && (isInside(u.directory) || slices.ContainsFunc(p.m.mentions(u), isInside))
		}
		if slices.ContainsFunc(units, bringsUp) {
			roles = append(roles, name)
		}
	}
	return roles
}

// runsDocker reports whether an added unit seems to run Docker's client.
func (m *Machine) runsDocker(u *unit) bool {
	return u.local() && runsClient().MatchString(m.unitText(u))
}

// singleContainers lists the containers outside any project.
func (p *proposal) singleContainers() {
	var ended []string
	for _, c := range p.m.facts.Docker.Single() {
		if !compose.Runs([]docker.Container{c}) {
			ended = append(ended, c.Name)
			continue
		}
		p.role(roleDocker, "").omit("the container "+c.Name, Unsupported, "it runs "+cmp.Or(c.Image, "an image")+" outside any Compose project")
	}
	if len(ended) > 0 {
		p.role(roleDocker, "").omit("the stopped containers "+firstOf(ended), Unsupported, "they belong to no Compose project")
	}
}
