package readers

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/lazy"
)

const localUnits = "/etc/systemd/system/"

// guessReaders returns the units that probably read a file of which the table knows nothing: those
// whose command line names it, those of the package that owns its directory, and its namesake.
func (s *Survey) guessReaders(p string) []string {
	if unitfile.Holds(p) {
		return nil
	}
	units := slices.Concat(s.commandLines()[p], s.unitsOfDirectory(p), s.unitOfDefaults(p), s.unitOfSameName(p))
	units = slices.DeleteFunc(units, isTemplate)
	slices.Sort(units)
	return slices.Compact(units)
}

func isTemplate(unit string) bool { return strings.HasSuffix(unit, "@.service") }

// undeclaredInstances returns the loaded instances whose template names a path, and that no resource
// declares.
func (s *Survey) undeclaredInstances(ctx context.Context, p string) (instances []string) {
	loaded := sync.OnceValue(func() []string { return s.loadedInstances(ctx) })
	for named, units := range s.commandLines() {
		fixed, _, hasSpecifier := strings.Cut(named, "%")
		if named != p && !(hasSpecifier && strings.HasPrefix(p, fixed)) {
			continue
		}
		if !slices.ContainsFunc(units, isTemplate) {
			continue
		}

		for _, unit := range loaded() {
			prefix, instance, _ := strings.Cut(strings.TrimSuffix(unit, ".service"), "@")
			read := strings.NewReplacer("%i", instance, "%I", instance).Replace(named)
			if read == p && slices.Contains(units, prefix+"@.service") && s.host.UnitOwner(unit) == nil {
				instances = append(instances, unit)
			}
		}
	}
	slices.Sort(instances)
	return slices.Compact(instances)
}

// loadedInstances returns the instances of templates that systemd has loaded.
func (s *Survey) loadedInstances(ctx context.Context) []string {
	manager, isRunning := s.loads.(interface {
		Instances(context.Context) []string
	})
	if !isRunning {
		return nil
	}
	return manager.Instances(ctx)
}

// restartsWithout reports whether this run takes a path out of a service's unit file, and so restarts the service.
func (s *Survey) restartsWithout(ctx context.Context, unit, p string) bool {
	unitFile := "/etc/systemd/system/" + unit
	service, file := s.host.UnitOwner(unit), s.host.Owner(unitFile)
	if service == nil || file == nil || service.Text("state") != "started" || !isSelected(ctx, service) || !isSelected(ctx, file) {
		return false
	}
	planned, err := s.host.Planned(ctx, file, nil)
	if err != nil {
		return false // the file's own item reports it
	}
	return slices.Contains(pathsInUnit(diskFiles{s.host}.Read(unitFile)), p) && !slices.Contains(pathsInUnit(planned.Content), p)
}

// restartsForEnvironment reports whether a path is an environment file of a service that this run
// keeps started. Such a file is an input without being listed.
func (s *Survey) restartsForEnvironment(ctx context.Context, unit, p string) bool {
	service := s.host.UnitOwner(unit)
	if service == nil || service.Text("state") != "started" || !isSelected(ctx, service) {
		return false
	}

	return slices.ContainsFunc([]string{localUnits, "/lib/systemd/system/"}, func(dir string) bool {
		files := unitfile.Parse("", diskFiles{s.host}.Read(dir+unit)).Words("Service", "EnvironmentFile")
		return slices.Contains(files, p) || slices.Contains(files, "-"+p)
	})
}

// reloaderOf returns the service that a declared path unit starts when a file changes, if that
// seems to have the file's reader load it, or else "". The load is still recorded, because it may
// fail.
func (s *Survey) reloaderOf(ctx context.Context, d dueLoad) string {
	files := declaredFiles{diskFiles: diskFiles{s.host}, catalog: s.host, ctx: ctx, at: s.resourcesByPath()}
	for _, watcher := range s.units() {
		_, name := watcher.Owned()
		if path.Ext(name) != ".path" {
			continue
		}

		file := localUnits + name
		settings := unitfile.Parse("", files.Read(file))
		watched := slices.Concat(settings.Values("Path", "PathChanged"), settings.Values("Path", "PathModified"))
		watches := watcher.Text("state") == "started" && slices.Contains(watched, d.Path)

		reloader := cmp.Or(settings.Last("Path", "Unit"), strings.TrimSuffix(path.Base(file), "path")+"service")
		commands := unitfile.Parse("", files.Read(localUnits+reloader)).Values("Service", "ExecStart")
		if watches && loadsService(strings.Join(commands, "\n"), s.serviceOf(ctx, d.Unit)) {
			return reloader
		}
	}
	return ""
}

// commandLines returns the local services by the paths in their command lines, and by their environment files.
func (s *Survey) commandLines() map[string][]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.byCommandLine != nil {
		return s.byCommandLine
	}
	byPath := map[string][]string{}
	disk := diskFiles{s.host}
	for _, file := range slices.Concat(disk.Glob("/etc/systemd/system/*.service"), disk.Glob("/etc/systemd/system/*.service.d/*.conf")) {
		unit := unitfile.UnitOf(file)
		isAlias := path.Base(disk.Resolve(file)) != path.Base(file)
		if unit == "" || isAlias {
			continue
		}
		for _, p := range pathsInUnit(disk.Read(file)) {
			byPath[p] = append(byPath[p], unit)
		}
	}
	s.byCommandLine = byPath
	return byPath
}

// pathsInUnit returns the paths in the command line of a service, and its environment files.
func pathsInUnit(unitFile []byte) (paths []string) {
	settings := unitfile.Parse("", unitFile)
	words := slices.Concat(settings.Words("Service", "ExecStart"), settings.Words("Service", "EnvironmentFile"))

	endsWord := func(r rune) bool { return strings.ContainsRune(" \t;&|()<'\"", r) }
	for _, script := range settings.Words("Service", "ExecStart") { // such as that of sh -c
		words = append(words, strings.FieldsFunc(script, endsWord)...)
	}

	for _, word := range words {
		word = strings.TrimLeft(word[strings.LastIndexByte(word, '=')+1:], "@-:+!")
		if path.IsAbs(word) && !slices.Contains(paths, path.Clean(word)) {
			paths = append(paths, path.Clean(word))
		}
	}
	return paths
}

// unitOfDefaults returns the packaged service NAME if it reads the file /etc/default/NAME.
func (s *Survey) unitOfDefaults(p string) []string {
	if path.Dir(p) != "/etc/default" {
		return nil
	}
	unit := path.Base(p) + ".service"
	if !slices.Contains(pathsInUnit(diskFiles{s.host}.Read("/lib/systemd/system/"+unit)), p) {
		return nil
	}
	return []string{unit}
}

var namedAfterService = lazy.Regexp(`^/etc/(?:([^/]+)\.conf|([^/]+)\.d/[^/]+|default/([^/]+))$`)

// unitOfSameName returns the declared service NAME for /etc/NAME.conf, /etc/NAME.d/* and
// /etc/default/NAME. /etc/NAME is no hint, because it can also have the files of a client.
func (s *Survey) unitOfSameName(p string) []string {
	if len(s.units()) == 0 {
		return nil
	}
	match := namedAfterService().FindStringSubmatch(p)
	if match == nil {
		return nil
	}

	unit := cmp.Or(match[1:]...) + ".service"
	for _, res := range s.units() { // UnitOwner would go through all resources for each file
		_, name := res.Owned()
		if name == unit {
			return []string{unit}
		}
	}
	return nil
}

// maxUnitsOfPackage is the number of services above which a package, such as systemd, gives no hint which of them reads a file.
const maxUnitsOfPackage = 2

// unitsOfDirectory returns the services of the packages that own the directory in /etc in which a file lies.
func (s *Survey) unitsOfDirectory(p string) []string {
	below, inEtc := strings.CutPrefix(p, "/etc/")
	name, _, inDirectory := strings.Cut(below, "/")
	if !inEtc || !inDirectory || strings.ContainsAny(name, wildcards) || name == "systemd" || name == "gyrum" {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	units, known := s.ofDirectory[name]
	if known {
		return units
	}
	if s.ofDirectory == nil {
		s.ofDirectory = map[string][]string{}
		s.fileLists, _ = s.host.Glob(pkgdb.FileListPattern("*")) // without them, there is no guess
	}
	units = s.unitsOfPackages(name)
	s.ofDirectory[name] = units
	return units
}

// unitsOfPackages returns the services of the packages that own /etc/NAME. It reads only the lists of packages whose names begin with
// NAME, which also excludes shared directories such as /etc/cron.d.
func (s *Survey) unitsOfPackages(name string) []string {
	var all []string
	disk := diskFiles{s.host}
	prefix := strings.TrimSuffix(pkgdb.FileListPattern(name), ".list")
	for _, list := range s.fileLists {
		if !strings.HasPrefix(list, prefix) {
			continue
		}

		paths := strings.Split(string(disk.Read(list)), "\n")
		var units []string
		for _, file := range paths {
			if strings.HasSuffix(path.Dir(file), "lib/systemd/system") && path.Ext(file) == ".service" && !strings.Contains(file, "@") {
				units = append(units, path.Base(file))
			}
		}
		hasOnlyInitScript := len(units) == 0 && slices.Contains(paths, "/etc/init.d/"+name)
		if hasOnlyInitScript {
			units = []string{name + ".service"}
		}
		if slices.Contains(paths, "/etc/"+name) && len(units) <= maxUnitsOfPackage {
			all = append(all, units...)
		}
	}
	return all
}
