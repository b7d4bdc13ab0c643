package needs

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/locale"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/subpath"
)

// Host is what the search needs of engine/host.
type Host interface {
	livestate.Host
	GroupID(name string) (uint32, bool, error)
}

// Survey is the services of a host at one time.
type Survey struct {
	host     Host
	services []Service
	// required and used cache requiredBy and paths by the service's name, because a plan can remove thousands of files.
	required, used map[string][]string
	// users caches usersOf by its argument.
	users map[bool]placeUsers
	// changing caches mayChange.
	changing map[string]bool
	// jobs caches jobPaths, and jobPlaces has the places that these paths are at or below.
	jobs      map[string][]string
	jobPlaces firstPaths
}

// NewSurvey reads the services of a host.
func NewSurvey(h Host) *Survey {
	return &Survey{
		host: h, services: Services(h),
		required: map[string][]string{}, used: map[string][]string{}, users: map[bool]placeUsers{},
	}
}

// placeUsers has the services that use something at or below a place, each with the first such path.
type placeUsers map[string]map[string]string

// usersOf indexes the paths that the services require, or all that they use.
func (v *Survey) usersOf(onlyRequired bool) placeUsers {
	if users := v.users[onlyRequired]; users != nil {
		return users
	}

	pathsOf := v.paths
	if onlyRequired {
		pathsOf = v.requiredBy
	}

	users := placeUsers{}
	for _, s := range v.services {
		for place, p := range indexPaths(pathsOf(s)) {
			if users[place] == nil {
				users[place] = map[string]string{}
			}
			users[place][s.Name] = p
		}
	}
	v.users[onlyRequired] = users
	return users
}

// firstPaths has the first of some paths that is at or below a place, by the merged name of that.
type firstPaths map[string]string

func indexPaths(paths []string) firstPaths {
	first := firstPaths{}
	for _, p := range paths {
		for at := merged(p); first[at] == "" && at != "."; at = path.Dir(at) {
			first[at] = p
		}
	}
	return first
}

// Warning names the services and jobs that need what a resource removes, or returns "". If it is gone already, only what keeps systemd from
// starting a service counts.
func (v *Survey) Warning(res *drift.Resource, gone bool) string {
	if kind, name := res.Owned(); kind == drift.User && !declares.Absent(res) {
		return v.jobsOfExpired(name)
	}
	uses := v.test(res, gone)
	if uses == nil {
		return ""
	}
	var found []string
	for _, s := range v.services {
		if how := uses(s); how != "" {
			found = append(found, s.Name+" ("+how+")")
		}
	}
	remedy := "change or stop and disable that service"
	if files := slices.Concat(v.filesNaming(res, gone), v.jobsNaming(res, gone)); len(files) > 0 {
		found, remedy = append(files, found...), "change or remove what names it"
	}
	if len(found) == 0 {
		return ""
	}
	return "it is needed by " + advice.Some(found, 5) + "; " + remedy + ", or keep this"
}

// test returns a function that describes how a service uses the resource, or nil if no service can.
func (v *Survey) test(res *drift.Resource, gone bool) func(Service) string {
	kind, name := res.Owned()
	switch {
	case kind == drift.User:
		return func(s Service) string { return s.account("User", name) }
	case kind == drift.AccountGroup:
		return func(s Service) string { return v.usesGroup(s, name) }
	case kind == drift.Package && !gone:
		files := packageFiles(v.host, name)
		return func(s Service) string { return v.usesPackage(s, files) }
	case kind == drift.Unit && !gone:
		return func(s Service) string { return s.requires(name) }
	case (kind == drift.File || kind == drift.Directory) && !res.Traits().Shared:
		return v.usesPath(name, gone)
	case livestate.IsMount(res) && !gone:
		return v.usesPath(res.Text("path"), false)
	case slices.Contains(res.Traits().Restores, "successor"):
		return func(s Service) string { return v.usesLocale(s, res.Text("name"), gone) }
	}
	return nil
}

// requires returns the setting by which the service depends on another unit, or "".
func (s Service) requires(unit string) string {
	for _, key := range []string{"Requires", "Requisite", "BindsTo", "PartOf", "Wants", "Upholds"} {
		if slices.Contains(s.values(key), unit) {
			return key + "=" + unit
		}
	}
	return ""
}

// account returns the setting with a key if it names an account that systemd does not create itself, or "".
func (s Service) account(key, name string) string {
	dynamic := slices.Contains([]string{"yes", "true", "on", "1"}, s.last("DynamicUser"))
	if s.last(key) != name || dynamic {
		return ""
	}
	return key + "=" + name
}

func (v *Survey) usesGroup(s Service, name string) string {
	if setting := s.account("Group", name); setting != "" {
		return setting
	}
	if slices.Contains(s.values("SupplementaryGroups"), name) {
		return "SupplementaryGroups=" + name
	}
	gid, exists, _ := v.host.GroupID(name)
	if !exists {
		return ""
	}
	if slices.ContainsFunc(s.Processes, func(process string) bool { return hasID(v.host, process, gid, "Gid", "Groups") }) {
		return "its processes have the group"
	}
	return ""
}

// paths returns all paths that a service is seen to use.
func (v *Survey) paths(s Service) []string {
	used, known := v.used[s.Name]
	if !known {
		used = slices.Concat(v.requiredBy(s), s.namedPaths(), s.openPaths(v.host))
		v.used[s.Name] = used
	}
	return used
}

// requiredBy returns the paths without which systemd does not start a service.
func (v *Survey) requiredBy(s Service) []string {
	required, known := v.required[s.Name]
	if !known {
		required = s.requiredPaths()
		v.required[s.Name] = required
	}
	return required
}

// usesPath is test for a path.
func (v *Survey) usesPath(removed string, gone bool) func(Service) string {
	definition, defines := unitfile.DefinitionAt(removed)
	isUnitFile := defines && !definition.DropIn
	users := v.usersOf(gone)[merged(removed)]

	return func(s Service) string {
		if !gone && s.File == "" && isUnitFile && unitfile.Defines(removed, s.Name) {
			return "this is its unit file"
		}
		if p := users[s.Name]; p != "" {
			return "it uses " + livestate.Shown(p)
		}
		return ""
	}
}

// merged returns the one name of a path on a host with a merged /usr.
func merged(p string) string {
	p = path.Clean(p)
	for _, dir := range []string{"/bin", "/sbin", "/lib", "/lib64"} {
		if subpath.Within(p, dir) {
			return "/usr" + p
		}
	}
	return p
}

// packageFiles returns the paths in dpkg's list for a package, without the directories that hold others.
func packageFiles(h livestate.Host, name string) map[string]bool {
	lists, _ := h.Glob(pkgdb.FileListPattern(name + ":*"))
	files := map[string]bool{}
	for _, list := range append(lists, pkgdb.FileListPattern(name)) {
		text, _ := h.ReadSettings(list)
		for line := range strings.Lines(string(text)) {
			file := merged(strings.TrimSuffix(line, "\n"))
			files[file] = true
			delete(files, path.Dir(file)) // dpkg lists a directory before its entries
		}
	}
	delete(files, "/")
	return files
}

func (v *Survey) usesPackage(s Service, files map[string]bool) string {
	if files[merged(s.File)] {
		return "" // the service goes with its package
	}
	for _, unit := range slices.Concat(s.values("Requires"), s.values("BindsTo"), s.values("Requisite")) {
		if files["/usr/lib/systemd/system/"+unit] {
			return "it requires " + unit
		}
	}
	for _, p := range v.paths(s) {
		if files[merged(p)] {
			return "it uses " + livestate.Shown(p)
		}
	}
	return ""
}

func (v *Survey) usesLocale(s Service, name string, gone bool) string {
	variables := s.values("Environment")
	if !gone {
		for _, process := range s.Processes {
			environment, _ := v.host.ReadSettings(process + "/environ")
			variables = append(variables, strings.Split(string(environment), "\x00")...)
		}
	}
	for _, variable := range variables {
		key, value, _ := strings.Cut(variable, "=")
		if (key == "LANG" || strings.HasPrefix(key, "LC_")) && locale.Normal(value) == locale.Normal(name) {
			return livestate.Shown(key) + " names it"
		}
	}
	if slices.ContainsFunc(v.paths(s), startsCluster) && v.clusterUses(name) {
		return "the configuration of a PostgreSQL cluster names it"
	}
	return ""
}

func startsCluster(p string) bool { return path.Base(p) == "pg_ctlcluster" }

// clusterUses reports whether a cluster has a locale in its settings. The server does not start without it.
func (v *Survey) clusterUses(name string) bool {
	files, _ := v.host.Glob("/etc/postgresql/*/*/postgresql.conf")
	for _, file := range files {
		text, _ := v.host.ReadSettings(file)
		for line := range strings.Lines(string(text)) {
			parts := strings.Split(line, "'")
			if strings.HasPrefix(line, "lc_") && len(parts) > 2 && locale.Normal(parts[1]) == locale.Normal(name) {
				return true
			}
		}
	}
	return false
}
