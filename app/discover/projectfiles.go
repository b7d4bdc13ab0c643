package discover

import (
	"bytes"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// roleDocker has Docker's packages, whether they are Debian's or Docker's own.
const roleDocker = "docker"

var (
	// dockerSource matches the source packages of the daemon, its client and their plugins.
	dockerSource = lazy.Whole(`docker(\.io|-ce|-cli|-compose|-buildx|-model)(-cli|-plugin|-v2|-rootless-extras)?`)
	runsClient   = lazy.Regexp(`(?m)^\s*ExecStart\w*=.*\bdocker(-compose)?\s`)
)

// daemonSettings has the only input of each of Docker's daemons. People keep much else beside it, and a restart stops all containers.
var daemonSettings = map[string]string{docker.Service: "/etc/docker/daemon.json", "containerd.service": "/etc/containerd/config.toml"}

const registryLogins = compose.RegistryLogins

// use is what a Compose project does with a file.
type use int

const (
	notOfProject use = iota
	composeFile
	// variablesFile is for secrets, whoever may read it, and secretFile is one.
	variablesFile
	secretFile
	mountedFile
	// mountedData is declared without its content.
	mountedData
	buildFile
)

// addProjectFiles adds a project's directory, the files that Compose reads, what the containers mount, and what their images are built of.
func (p *proposal) addProjectFiles(proj *project) {
	r := proj.role
	p.addProjectPath(r, proj.WorkingDir, composeFile)
	for _, path := range slices.Concat(proj.Files, proj.Sources) {
		if slices.Contains(proj.EnvFiles, path) {
			p.addProjectPath(r, path, variablesFile)
		} else {
			p.addProjectPath(r, path, composeFile)
		}
	}
	for _, b := range p.m.host.binds(p.m.facts.Docker, proj.Containers) {
		p.addBind(proj, b)
	}
	for _, name := range slices.Sorted(maps.Keys(proj.Services)) {
		build := proj.Services[name].Build
		if build == nil || !p.m.isDirectory(build.Context) {
			continue
		}
		p.addProjectPath(r, filepath.Join(build.Context, build.Dockerfile), buildFile)
		p.addContext(r, p.m.resolved(build.Context))
	}
}

// addBind adds a mount whole if it is configuration. Of data, it adds only the directory or an empty file, since a container may need
// its owner, and Docker would create a directory in place of a file.
func (p *proposal) addBind(proj *project, b bind) {
	r := proj.role
	if len(p.m.ownersOf(b.path)) > 0 { // the package's role has its edits
		return
	}
	p.addLinksTo(r, b.source, true)
	paths, isConfiguration := p.m.host.configurationIn(b)
	if !isConfiguration {
		p.addProjectPath(r, b.path, mountedData)
		return
	}
	hasProject := subpath.Within(proj.WorkingDir, b.path) // each change of a Compose file would restart the container
	if p.m.isDirectory(b.path) && !hasProject && !needsNoRestart(b, paths) {
		proj.configDirs = append(proj.configDirs, relativeTo(proj.WorkingDir, b.path))
	}
	kind := mountedFile
	if slices.ContainsFunc(b.destinations, func(path string) bool { return strings.HasPrefix(path, "/run/secrets") }) {
		kind = secretFile
	}
	for _, path := range paths {
		p.addProjectPath(r, path, kind)
	}
}

var (
	pageName     = lazy.Regexp(`(?i)\.(html?|php)$`)
	settingsFile = lazy.Regexp(`(?i)\.(conf|cfg|cnf|ini|ya?ml|toml|properties)$`)
)

// needsNoRestart reports whether a mounted directory has only a site, or the scripts that a database runs when it creates its data.
func needsNoRestart(b bind, paths []string) bool {
	isForFirstStart := func(destination string) bool { return strings.HasPrefix(destination, "/docker-entrypoint-initdb") }
	isSite := slices.ContainsFunc(paths, pageName().MatchString) && !slices.ContainsFunc(paths, settingsFile().MatchString)
	return isSite || slices.ContainsFunc(b.destinations, isForFirstStart)
}

// addContext adds a build's context by the rule for an application's directory. What that leaves out is listed as data.
func (p *proposal) addContext(r *Role, dir string) {
	if standard().MatchString(dir) || p.m.isHome(dir) || p.isCheckedOut(r, dir) {
		return
	}
	p.addProjectPath(r, dir+"/.dockerignore", buildFile)
	p.addTree(r, dir, true)
	r.Notes = append(r.Notes, "an image is built from "+dir+"; if files of that directory are listed as data, another host may need them for the build")
}

// isCheckedOut reports whether a declared checkout provides a path. It adds the checkout around the path, if there is one.
func (p *proposal) isCheckedOut(r *Role, path string) bool {
	dir := p.m.checkoutOf(path)
	if dir == "" {
		return false
	}
	r.after = append(r.after, p.checkout(r, dir).role)
	return p.tracked(path) != nil
}

// addProjectPath adds a file, a link or a directory, unless something else provides it or it does not exist.
func (p *proposal) addProjectPath(r *Role, path string, kind use) {
	isInMount := kind == mountedFile || kind == secretFile || kind == mountedData
	if !isInMount {
		p.addLinksTo(r, path, true)
		path = p.m.resolved(path)
	}
	info, err := p.m.stat(path)
	isProvided := len(p.m.ownersOf(path)) > 0 || standard().MatchString(path) || p.m.isHome(path) || volatile().MatchString(path)
	if err != nil || isProvided || p.isCheckedOut(r, path) || p.isPlaced(path) {
		return
	}
	first := len(r.Resources)
	switch {
	case info.IsDir():
		r.Resources = append(r.Resources, p.m.folder(path, info))
	case kind == mountedData && info.Mode().IsRegular() && !p.declares(path):
		r.Resources = append(r.Resources, emptyFile(path, info))
		r.Omitted = append(r.Omitted, Omission{What: path, Reason: Data, Bytes: info.Size(), Detail: "mounted in a container; another host gets an empty file"})
	case kind != mountedData:
		if f := p.m.look(path); f != nil {
			f.use, f.unread = kind, true
			r.addFile(p.m, f)
		}
	}
	if !isInMount || len(r.Resources) == first {
		return
	}
	// A container knows only the numbers of accounts, and another host may have other names for them.
	uid, gid := ownerOf(info)
	r.Resources[first].SetUnless("owner", strconv.Itoa(int(uid)), "0")
	r.Resources[first].SetUnless("group", strconv.Itoa(int(gid)), "0")
}

// emptyFile declares that a file with data exists.
func emptyFile(path string, info fs.FileInfo) Resource {
	x := NewResource("file", "path", path)
	x.Set("content", "")
	x.Set("once", true)
	x.SetUnless("mode", modeOf(info), "0644")
	return x
}

// needDocker lets a project follow the packages of the daemon, its client and Compose, and root's logins at registries.
func (p *proposal) needDocker(proj *project) {
	r := proj.role
	if p.isSurvey {
		r = p.role(roleDocker, "Docker and Compose.")
		proj.role.after = append(proj.role.after, r)
	}
	programs := []string{"dockerd", "docker", "docker-compose"}
	for _, s := range proj.Services {
		if s.Build != nil {
			programs = append(programs, "docker-buildx")
		}
	}
	for _, name := range programs {
		for _, dir := range []string{"/usr/bin", "/usr/sbin", "/usr/libexec/docker/cli-plugins", "/usr/lib/docker/cli-plugins"} {
			for _, of := range p.m.ownersOf(dir + "/" + name) {
				r.needs = append(r.needs, of.Name)
			}
		}
	}
	logins := p.m.look(registryLogins)
	if logins != nil && bytes.Contains(logins.raw, []byte(`"auth"`)) {
		p.addProjectPath(r, registryLogins, variablesFile)
	}
}
