package discover

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

var (
	// programName matches the source files of interpreted programs.
	programName = lazy.Regexp(`\.(py|pl|pm|rb|php|lua|sh|[mc]?js|ts|jar)$`)
	// personal matches the files of an account, which lie in a working directory if that is also a home directory.
	personal = lazy.Regexp(`/\.(ssh|config|bashrc|profile)(/|$)`)
	// followed matches the places whose files are searched for the names of further files.
	followed = lazy.Regexp(`^/(etc|opt|srv|home|root|usr/local|var/www|var/spool/cron)/`)
)

// reading is what one unit reads.
type reading struct {
	m *Machine
	u *unit
	// directories have its programs.
	directories []string
	// named are the paths that its definition names, directly or through other files. ofJobs are those that scheduled jobs name.
	named, ofJobs map[string]bool
}

// readingOf returns what a unit reads.
func (p *proposal) readingOf(u *unit) *reading {
	if p.readings[u] == nil {
		p.readings[u] = p.m.followUnit(u)
	}
	return p.readings[u]
}

// followUnit follows the names in a unit's definition. The table of services knows the rest of a known service.
func (m *Machine) followUnit(u *unit) *reading {
	r := &reading{m: m, u: u, directories: m.programDirectories(u), named: map[string]bool{}, ofJobs: m.namedByJobs()}
	sources := slices.Concat([]string{u.file}, u.dropIns)
	if len(u.quadlets) > 0 { // that file also has the settings of drop-ins, and no relative paths
		sources = append(sources, filepath.Join(unitfile.GeneratedDir, u.quadlets[0].Name))
	}
	if len(u.services) > 0 {
		for _, source := range sources {
			for _, path := range m.namesIn(source) {
				r.named[path] = true
			}
		}
		return r
	}
	if u.of != nil && !u.of.base {
		sources = append(sources, m.settingsOf(u.of)...)
	}
	for _, dir := range r.directories {
		programs, _ := filepath.Glob(m.host.path(dir) + "/*") // a directory whose name is no pattern has none to follow
		for _, name := range programs {
			path := m.host.name(name)
			if programName().MatchString(path) && !r.ofJobs[path] && !m.isHome(dir) {
				sources = append(sources, path)
			}
		}
	}
	m.followNames(r.named, sources)
	return r
}

// settingsOf returns the configuration files of a package that its own service may read.
func (m *Machine) settingsOf(of *pkg) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(of.Conffiles)), notRead().MatchString)
}

// programDirectories returns the working directory of a unit, and the directories of the scripts that it starts.
func (m *Machine) programDirectories(u *unit) []string {
	candidates := []string{u.directory}
	for _, path := range m.mentions(u) {
		if u.local() && script().MatchString(path) {
			candidates = append(candidates, filepath.Dir(path))
		}
	}
	var all []string
	for _, dir := range candidates {
		if filepath.IsAbs(dir) && !standard().MatchString(dir) && !stateDirectory().MatchString(dir) {
			all = append(all, filepath.Clean(dir), m.resolved(dir))
		}
	}
	return slices.Compact(all)
}

// namedByJobs returns the paths that cron jobs and the services of added timers name, directly or through their scripts.
func (m *Machine) namedByJobs() map[string]bool {
	if m.ofJobs != nil {
		return m.ofJobs
	}
	var sources []string
	for _, pattern := range []string{"/etc/crontab", "/etc/cron.*/*", "/var/spool/cron/crontabs/*"} {
		tables, _ := filepath.Glob(m.host.path(pattern)) // these patterns are valid
		for _, name := range tables {
			sources = append(sources, m.host.name(name))
		}
	}
	for _, u := range m.units {
		if u.local() && u.kind == "oneshot" && !u.runs() {
			sources = append(sources, u.file)
		}
	}
	m.ofJobs = map[string]bool{}
	m.followNames(m.ofJobs, sources)
	return m.ofJobs
}

// followNames adds the paths that some files name to a set, and then those that the named files name, unless a package ships them.
func (m *Machine) followNames(named map[string]bool, sources []string) {
	for _, source := range sources {
		for _, path := range m.namesIn(source) {
			if named[path] {
				continue
			}
			named[path] = true
			if followed().MatchString(path) && len(m.ownersOf(path)) == 0 {
				m.followNames(named, []string{path})
			}
		}
	}
}

// namesIn returns the absolute paths in the settings of a text file, and the paths to which they lead.
func (m *Machine) namesIn(path string) []string {
	info, err := os.Stat(m.host.path(path))
	if err != nil || !info.Mode().IsRegular() {
		return nil
	}
	f := m.look(m.resolved(path))
	if f == nil || slices.Contains(f.raw, 0) {
		return nil
	}
	var paths []string
	text, _ := splitDenials(path, string(f.raw))
	for _, found := range namedPath().FindAllStringSubmatch(commentLine().ReplaceAllString(text, ""), -1) {
		name := filepath.Clean(found[2])
		paths = append(paths, name, m.resolved(name))
	}
	return paths
}

// includes reports whether a change of a resource must reach the unit. isOwn is set for a resource of the unit's application.
func (r *reading) includes(x Resource, isOwn bool) bool {
	u, path := r.u, x.path()
	switch {
	case r.leavesToCompose(x):
		return false
	case x.Type == "git":
		return u.local() && isOwn || r.runsFrom(path) || u.runsPHP() && r.m.hasPHP(path)
	}

	// The quadlets that count are inputs without being listed.
	return x.isFile() && r.includesFile(x, isOwn) && !unitfile.IsQuadletDefinition(path)
}

func (r *reading) includesFile(x Resource, isOwn bool) bool {
	u, path := r.u, x.path()
	switch {
	case slices.Contains(u.environment, path) || u.loads(path):
		return true
	case daemonSettings[u.name] != "":
		return path == daemonSettings[u.name]
	case x.Text("state") == "absent" && u.mayLoad(path): // nothing shows any longer whether it was included
		return true
	}

	isCandidate := r.names(path) || r.isProgram(x) || isOwn && !x.unread && r.mayReadOwn(path)
	return isCandidate && !notRead().MatchString(path) && !u.leavesToOthers(path)
}

// mayReadOwn reports whether the unit may read a file of its application that it does not name.
func (r *reading) mayReadOwn(path string) bool {
	if len(r.u.services) > 0 {
		return slices.ContainsFunc(r.u.services, func(s service) bool { return s.configuration.Mentions(path) })
	}
	return !r.ofJobs[path] && !r.m.isInWorkingDirectory(path)
}

// leavesToCompose reports whether the unit only brings up the project that has a file. Its restart would stop all containers.
func (r *reading) leavesToCompose(x Resource) bool {
	isOfProject := x.from != nil && x.from.use != notOfProject && !slices.Contains(r.u.environment, x.path())
	return isOfProject && r.m.runsDocker(r.u)
}

// isInWorkingDirectory reports whether a file is in the working directory of any unit. It is then an input only of those that run there.
func (m *Machine) isInWorkingDirectory(path string) bool {
	for _, u := range m.units {
		isOwnDirectory := filepath.IsAbs(u.directory) && !standard().MatchString(u.directory) && !subpath.Within(u.directory, "/etc")
		if isOwnDirectory && u.runs() && subpath.Within(path, u.directory) {
			return true
		}
	}
	return false
}

// names reports whether the unit names a file, or a directory of configuration files that has it.
func (r *reading) names(path string) bool {
	dir := filepath.Dir(path)
	if r.named[path] || !r.named[dir] {
		return r.named[path]
	}

	isOfAnotherProgram := r.u.local() && len(r.m.ownersOf(dir)) > 0
	return subpath.Within(dir, "/etc") && !slices.Contains(shared, dir) && !isOfAnotherProgram
}

// runsFrom reports whether a checkout has the unit's working directory, or something that its definition names.
func (r *reading) runsFrom(checkout string) bool {
	paths := slices.Concat(r.directories, r.m.namesIn(r.u.file))
	return slices.ContainsFunc(paths, func(path string) bool { return subpath.Within(path, checkout) })
}

// isProgram reports whether a file belongs to the programs in one of the unit's directories. Their settings and templates count too.
func (r *reading) isProgram(x Resource) bool {
	path := x.path()
	return slices.ContainsFunc(r.directories, func(dir string) bool {
		if !subpath.Within(path, dir) || personal().MatchString(path) || r.isServed(path) {
			return false
		}
		return programName().MatchString(path) || !r.ofJobs[path] && !r.m.isHome(dir)
	})
}

// isServed reports whether a file is in a subdirectory of the unit's programs that another service names, as a web server does with
// static files.
func (r *reading) isServed(path string) bool {
	for _, s := range r.m.services {
		for _, root := range s.configuration.Named {
			isSubdirectory := slices.ContainsFunc(r.directories, func(dir string) bool { return strings.HasPrefix(root, dir+"/") })
			if isSubdirectory && strings.HasPrefix(path, root+"/") && !s.RunsIn(r.u.name) {
				return true
			}
		}
	}
	return false
}

// mayLoad reports whether a path is among those in which the unit's service keeps its configuration.
func (u *unit) mayLoad(path string) bool {
	return slices.ContainsFunc(u.services, func(s service) bool { return s.Covers(path) && s.LoadOf(path) != services.AtEachUse })
}

// leavesToOthers reports whether a file is known to be for a client of the unit's service, or to be read at each use.
func (u *unit) leavesToOthers(path string) bool {
	return slices.ContainsFunc(u.services, func(s service) bool {
		return s.LoadOf(path) == services.AtEachUse || slices.Contains(s.configuration.ForClients, path)
	})
}

// patternsFor returns the patterns that could stand for an input and for the files that are added beside it later, the widest first.
func (r *reading) patternsFor(x Resource, isOwn bool) []string {
	if !x.isFile() || daemonSettings[r.u.name] != "" {
		return nil
	}
	path := x.path()
	var all []string
	inOwnDirectory := isOwn && subpath.Within(path, "/etc") && !slices.Contains(shared, filepath.Dir(path)) &&
		!unattached().MatchString(path) && !notRead().MatchString(path)
	// A later file in a server's directory may be for a client. A reload for it does no harm, but a restart does.
	if inOwnDirectory && (len(r.u.services) == 0 || r.u.inputField() == services.Reload.Field()) {
		all = append(all, x.Type+":"+strings.Join(strings.SplitN(path, "/", 4)[:3], "/")+"/**")
	}
	for _, dir := range r.directories {
		if strings.HasPrefix(path, dir+"/") && !r.m.isHome(dir) {
			all = append(all, "file:"+dir+"/**")
		}
	}
	if r.u.caches(path) {
		all = append(all, phpPatterns(path)...)
	}
	for _, s := range r.u.services {
		for _, included := range s.configuration.Loaded {
			matches, _ := filepath.Match(included, path) // a malformed pattern matches nothing
			if matches && strings.Contains(included, "*") && !strings.ContainsAny(included, "?[") {
				all = append(all, "file:"+included)
			}
		}
	}
	return all
}
