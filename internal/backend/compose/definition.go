package compose

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/system/livestate"
)

// The files that Compose looks for, in the order of its preference.
var (
	defaultFiles  = []string{"compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"}
	overrideFiles = []string{"compose.override.yml", "compose.override.yaml", "docker-compose.override.yml", "docker-compose.override.yaml"}
)

// maxDocuments limits the files that a project includes and extends, which may form a cycle.
const maxDocuments = 500

// ReadFile returns the content of a file, or nil if there is none.
type ReadFile func(path string) ([]byte, error)

// Definition is what the Compose files of a project refer to. It is no validation: what Compose would reject is left out. All paths are
// absolute.
type Definition struct {
	// DefaultName is the name that Compose derives.
	DefaultName string
	// Files are the Compose files. Missing is the first of them that does not exist, or the first default if there is none.
	Files   []string
	Missing string
	// Sources has every file that Compose reads, or would read if it existed. EnvFiles are those of them that have variables.
	Sources, EnvFiles []string
	// Mounted has the sources of the bind mounts, secrets and configs.
	Mounted  []string
	Services map[string]*Service
	// IsPartial is set if there may be more services, in a file that is remote, missing or malformed.
	IsPartial bool

	// parsed are the EnvFiles whose quotes Compose interprets. It takes the raw ones literally.
	parsed, raw []string

	profiles []string
	// active has the services that Compose has found active. It is nil if only the files are known.
	active map[string]bool
	// volumes and networks are the top-level sections, and substituted has the variables for them.
	volumes, networks map[string]sharedSection
	substituted       variables
	// supplies has the configs and the secrets, by their kind and name.
	supplies map[string]supply
}

// Service is one service of a Definition.
type Service struct {
	Image    string
	Profiles []string
	// IsScaled is set if its number of containers may be another than one.
	IsScaled bool
	// Serves is set if it exposes ports, or another service waits for its health. MayEnd is set if its restart policy is written out, or
	// another service waits for its end.
	Serves, MayEnd bool
	// Build is nil unless it is built from a local directory.
	Build *Build

	replicas int
	// uses has the keys of its supplies.
	uses []string
	// mounts has the sources of its volumes as they are written, by their targets. borrowsVolumes is set if it has volumes_from.
	mounts         map[string]string
	borrowsVolumes bool
}

// Build is how the image of a service is built.
type Build struct {
	Context, Dockerfile string
	// Digest is that of the section in the Compose files. UsesVariables is set if the environment files may change its meaning.
	Digest        string
	UsesVariables bool
}

// isActive reports whether a service is known and active.
func (d *Definition) isActive(name string) bool {
	s := d.Services[name]
	if s != nil && d.active != nil {
		return d.active[name]
	}
	return s != nil && selects(d.profiles, s.Profiles)
}

// selects reports whether the active profiles select a service that has some.
func selects(active, ofService []string) bool {
	isSelected := func(profile string) bool { return profile == "*" || slices.Contains(ofService, profile) }
	return len(ofService) == 0 || slices.ContainsFunc(active, isSelected)
}

// setActive replaces what the files seem to say with the answer of Compose.
func (d *Definition) setActive(services []string) {
	d.active = map[string]bool{}
	for _, name := range services {
		d.active[name] = true
	}
}

func (d *Definition) serviceNames() []string { return slices.Sorted(maps.Keys(d.Services)) }

// document has the parts of a Compose file that are read. A field of type any has a short and a long form.
type document struct {
	Name     string
	Include  []any
	Services map[string]serviceSection
	Configs  map[string]supply
	Secrets  map[string]supply
	Volumes  map[string]sharedSection
	Networks map[string]sharedSection
}

type serviceSection struct {
	Image     string
	Profiles  any
	Restart   string
	Scale     any
	Provider  any
	Deploy    struct{ Replicas any }
	Expose    any
	DependsOn any `yaml:"depends_on"`
	EnvFile   any `yaml:"env_file"`
	LabelFile any `yaml:"label_file"`
	Volumes   []any
	Extends   any
	Build     any

	Configs, Secrets any
	VolumesFrom      any `yaml:"volumes_from"`
}

// loader builds a Definition. err is the first file that could not be read.
type loader struct {
	*Definition
	read      ReadFile
	variables variables
	documents int
	// awaited has the conditions of depends_on, by the service that they are about.
	awaited map[string][]string
	err     error
}

// Load reads the definition of the project in a directory.
func Load(dir string, o Options, read ReadFile) (*Definition, error) {
	l := &loader{Definition: &Definition{Services: map[string]*Service{}}, read: read, awaited: map[string][]string{}}
	l.volumes = map[string]sharedSection{}
	l.networks = map[string]sharedSection{"default": {}}
	l.supplies = map[string]supply{}
	l.variables = variables{"PWD": dir, "HOME": rootHome}
	exported := l.readExports(o.Exports)
	maps.Copy(l.variables, exported) // the other file can use them, but cannot replace them
	l.addVariables(absolute(dir, cmp.Or(o.EnvFile, ".env")))
	l.parsed = slices.DeleteFunc(l.parsed, func(file string) bool { return file == o.Exports })
	maps.Copy(l.variables, exported)
	l.substituted = l.variables
	l.profiles = o.Profiles
	if len(o.Profiles) == 0 {
		l.profiles = strings.Split(strings.ReplaceAll(l.variables["COMPOSE_PROFILES"], " ", ""), ",")
	}
	l.findFiles(dir, o.Files)
	name := path.Base(dir)
	for _, file := range l.Files {
		name = cmp.Or(l.variables.expand(l.addFile(file, dir).Name), name)
	}
	l.DefaultName = normalized(cmp.Or(l.variables["COMPOSE_PROJECT_NAME"], name))
	for name, s := range l.Services {
		s.Serves = s.Serves || slices.Contains(l.awaited[name], "service_healthy")
		s.MayEnd = s.MayEnd || slices.Contains(l.awaited[name], "service_completed_successfully")
	}
	for _, list := range []*[]string{&l.Sources, &l.EnvFiles, &l.Mounted} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}
	return l.Definition, l.err
}

// normalized returns a project's name without the characters that Compose drops.
func normalized(name string) string {
	kept := strings.Map(func(r rune) rune {
		if strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789_-", r) {
			return r
		}
		return -1
	}, strings.ToLower(name))
	return strings.TrimLeft(kept, "_-")
}

func absolute(dir, p string) string {
	if rest, isInHome := strings.CutPrefix(p, "~/"); isInHome {
		return path.Join(rootHome, rest)
	}
	if path.IsAbs(p) {
		return path.Clean(p)
	}
	return path.Join(dir, p)
}

// source reads a file, and notes it among the sources.
func (l *loader) source(p string) []byte {
	l.Sources = append(l.Sources, p)
	content, err := l.read(p)
	l.err = cmp.Or(l.err, err)
	return content
}

func (l *loader) addVariables(file string) {
	l.EnvFiles = append(l.EnvFiles, file)
	l.parsed = append(l.parsed, file)
	l.variables.add(string(l.source(file)))
}

// readExports returns the variables of the field exports.
func (l *loader) readExports(file string) map[string]string {
	if file == "" {
		return nil
	}
	l.EnvFiles = append(l.EnvFiles, file)
	return envfile.Read(l.source(file)).Vars
}

func (l *loader) findFiles(dir string, declared []string) {
	if listed := l.variables["COMPOSE_FILE"]; len(declared) == 0 && listed != "" {
		declared = strings.Split(listed, cmp.Or(l.variables["COMPOSE_PATH_SEPARATOR"], ":"))
	}
	if len(declared) == 0 {
		declared = []string{cmp.Or(l.firstOf(dir, defaultFiles), defaultFiles[0])}
		if override := l.firstOf(dir, overrideFiles); override != "" {
			declared = append(declared, override)
		}
	}
	for _, name := range declared {
		file := absolute(dir, name)
		l.Files = append(l.Files, file)
		if l.Missing == "" && l.source(file) == nil {
			l.Missing = file
		}
	}
}

func (l *loader) firstOf(dir string, names []string) string {
	for _, name := range names {
		if l.source(path.Join(dir, name)) != nil {
			return name
		}
	}
	return ""
}

// parse returns as much of a file as has the expected form.
func (l *loader) parse(file string) (doc document) {
	l.documents++
	if l.documents > maxDocuments {
		l.IsPartial = true
		return doc
	}
	content := l.source(file)
	err := yaml.Unmarshal(content, &doc)
	l.IsPartial = l.IsPartial || content == nil || err != nil
	return doc
}

// addFile adds a Compose file whose relative paths begin at dir.
func (l *loader) addFile(file, dir string) document {
	doc := l.parse(file)
	for _, entry := range doc.Include {
		l.include(entry, dir)
	}
	for name, section := range doc.Services {
		l.Services[name] = cmp.Or(l.Services[name], &Service{replicas: 1, mounts: map[string]string{}})
		l.addService(l.Services[name], section, file, dir)
	}
	l.addSupplies("config ", doc.Configs, dir)
	l.addSupplies("secret ", doc.Secrets, dir)
	addShared(l.volumes, doc.Volumes)
	addShared(l.networks, doc.Networks)
	return doc
}

func (l *loader) include(entry any, dir string) {
	if slices.ContainsFunc(texts(entry, "path"), isRemote) {
		l.IsPartial = true
		return
	}
	files := l.paths(dir, entry, "path")
	if len(files) == 0 {
		return
	}
	base := path.Dir(files[0])
	for _, declared := range l.paths(dir, member(entry, "project_directory"), "") {
		base = declared
	}
	envFiles := l.paths(dir, member(entry, "env_file"), "")
	if len(envFiles) == 0 {
		envFiles = []string{path.Join(base, ".env")}
	}
	outer := l.variables
	l.variables = maps.Clone(outer)
	for _, file := range envFiles {
		l.addVariables(file)
	}
	maps.Copy(l.variables, outer)
	for _, file := range files {
		l.addFile(file, base)
	}
	l.variables = outer
}

func isRemote(location string) bool {
	return strings.Contains(location, "://") || strings.HasPrefix(location, "git@")
}

func (l *loader) addService(s *Service, section serviceSection, file, dir string) {
	for _, extended := range texts(section.Extends, "service") {
		baseFile, baseDir := file, dir
		for _, other := range l.paths(dir, member(section.Extends, "file"), "") {
			baseFile, baseDir = other, path.Dir(other)
		}
		l.addService(s, l.parse(baseFile).Services[extended], baseFile, baseDir)
	}
	s.Image = cmp.Or(l.variables.expand(section.Image), s.Image)
	for _, profile := range texts(section.Profiles, "") {
		s.Profiles = append(s.Profiles, l.variables.expand(profile))
	}
	s.IsScaled = s.IsScaled || section.Scale != nil || section.Deploy.Replicas != nil || section.Provider != nil
	s.Serves = s.Serves || section.Expose != nil
	s.MayEnd = s.MayEnd || section.Restart != ""
	dependencies, _ := section.DependsOn.(map[string]any) // the short form has no conditions
	for name, dependency := range dependencies {
		l.awaited[name] = append(l.awaited[name], texts(dependency, "condition")...)
	}
	envFiles := l.paths(dir, section.EnvFile, "path")
	l.EnvFiles = append(l.EnvFiles, envFiles...)
	l.addFormats(dir, section.EnvFile)
	l.Sources = slices.Concat(l.Sources, envFiles, l.paths(dir, section.LabelFile, ""))
	for _, volume := range section.Volumes {
		l.addVolume(volume, dir)
	}
	l.addUses(s, section)
	if section.Build != nil {
		l.addBuild(s, section.Build, dir)
	}
}

// addVolume notes the source of a bind mount. In the short form, a path without a colon is the target of an anonymous volume.
func (l *loader) addVolume(volume any, dir string) {
	for _, text := range texts(volume, "source") {
		source, _, hasTarget := strings.Cut(l.variables.expand(text), ":")
		isPath := source != "" && strings.ContainsRune("./~", rune(source[0]))
		if isPath && (hasTarget || member(volume, "target") != nil) {
			l.Mounted = append(l.Mounted, absolute(dir, source))
		}
	}
}

func (l *loader) addBuild(s *Service, section any, dir string) {
	build := cmp.Or(s.Build, &Build{Context: dir, Dockerfile: "Dockerfile"})
	for _, context := range l.paths(dir, section, "context") {
		build.Context = context
	}
	for _, dockerfile := range texts(member(section, "dockerfile"), "") {
		build.Dockerfile = l.variables.expand(dockerfile)
	}
	text := fmt.Sprint(section)
	build.Digest = livestate.Digest(build.Digest + text)
	build.UsesVariables = build.UsesVariables || strings.Contains(text, "$")
	s.Build = build
}

// paths returns the texts of a value as absolute paths.
func (l *loader) paths(dir string, value any, key string) (found []string) {
	for _, text := range texts(value, key) {
		if p := l.variables.expand(text); p != "" {
			found = append(found, absolute(dir, p))
		}
	}
	return found
}

// texts returns the strings of a value, which is a string, a mapping with the value under a key, or a list of those.
func texts(value any, key string) (found []string) {
	switch value := value.(type) {
	case string:
		return []string{value}
	case map[string]any:
		return texts(value[key], key)
	case []any:
		for _, element := range value {
			found = append(found, texts(element, key)...)
		}
	}
	return found
}

// member returns nil unless the value is a mapping with the key.
func member(value any, key string) any {
	mapping, _ := value.(map[string]any)
	return mapping[key]
}
