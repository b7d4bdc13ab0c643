// Package services describes which programs read which configuration files, how each tests its configuration, and what makes it load a change.
// Plans, lint, adopt and the role library all use this table.
//
// [Readers] answers from a path alone, which is all that a catalog offers. [Installed] and [Service.Configuration] read a host, and also find
// the files that a configuration includes or names.
package services

import (
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Load is what makes a program use a changed file. The values that involve a unit are the verbs of systemctl.
type Load string

// The values of Load.
const (
	Reload  Load = "reload"
	Restart Load = "restart"
	// AtEachUse is for a program that reads its files whenever it runs, such as sudo.
	AtEachUse Load = ""
)

// Field returns the field of a systemd_unit that lists such inputs, or "" for AtEachUse.
func (l Load) Field() string {
	if l == AtEachUse {
		return ""
	}
	return string(l) + "_on"
}

// Service is a row of the table. The functions of this package return instances, in which {1} and {2} have been replaced by the
// directories that the wildcards of Instances stand for. Only All returns the rows as they are written.
//
// A pattern of paths has the syntax of path.Match, and also covers everything below a directory that it matches.
type Service struct {
	// Name is the name in messages. Several rows can have the same unit, as Apache and its PHP module do.
	Name string
	// Package is the Debian package that has the unit or the configuration.
	Package string
	// Program is a file that exists while the service is installed.
	Program string
	// Instances is the pattern of the configuration directory, if a host can have several versions or clusters.
	Instances string

	// Unit is the unit that a catalog declares. It is empty if no process keeps the configuration in memory.
	Unit string
	// WhyNoUnit says why no unit must load the files. A row has either this or Unit.
	WhyNoUnit string
	// Aliases are other units whose restart or reload reaches the same process.
	Aliases []string
	// Load is what makes the unit use a changed file. RestartPaths are the exceptions for which a reload may not be enough.
	Load         Load
	RestartPaths []string
	// IsVital is set if a restart can lose data or connectivity, so that only the catalog may
	// ask for one.
	IsVital bool
	// Loader is a script that puts a change into effect although no unit reads the file. It gets
	// the path, or for Sysctl the changed keys.
	Loader string
	// LoadCommands matches the commands that load the files without the unit. It may be nil.
	LoadCommands func() *regexp.Regexp

	// Paths are the patterns of the files that can belong to the configuration. Unloaded are those among them that the unit does not load,
	// because they belong to a client, or are read for each request.
	Paths    []string
	Unloaded []string
	// ClientSections are the sections of an INI file that only clients read.
	ClientSections []string
	// Main are the patterns of the files that the program reads without being told to. It finds the others through these.
	Main []string
	// Directory is the base of relative paths in the configuration.
	Directory string
	// Includes are the directives that include other files, in lower case.
	Includes []string
	// OnlyIncludes is set if the program opens no other path that its files name.
	OnlyIncludes bool
	// Loads are parts of the directives whose files the process keeps in memory, such as certificates, in lower case.
	Loads []string
	// IncludedNames are the patterns of the names that the program reads in an included directory, if it does not read all.
	IncludedNames []string
	// LoadsDirectories are the words after which a directory stands for all its files. In any other, the program only looks files up.
	LoadsDirectories []string

	// TLSPorts are the ports on which the program expects a TLS handshake without being told to.
	TLSPorts []uint16

	// Serves are the directives that name the directories of sites, and Becomes is the one that names the user of the workers, in lower case.
	Serves  []string
	Becomes string

	// Test is the program's own test, as a shell command that is fit for the field validate. It is empty if the program has none.
	Test string
	// Trial is a script that finds mistakes which Test misses. Both may run only in a private copy of the host.
	Trial string
	// TrialGetsPaths is set if the changed paths are its arguments.
	TrialGetsPaths bool
	// Inspection takes the place of both if the files stand alone. It is a script that gets some files as its arguments, prints each
	// complaint as a line that names the file or its unit, and fails if the program rejects a file, or is Unusable.
	Inspection string
	// withoutProgram is the part of Inspection that still finds errors if the program cannot test files on a host.
	withoutProgram string
	// AsUnitUser is set if the program reads its files as the user of its unit, so that both must run as that user.
	AsUnitUser bool
	// StartSettings is a command that prints the settings which a reload does not apply, each as the first word of a line.
	StartSettings string
	// SkippedByReload is a script that asks the running program whether a reload would skip $file,
	// which may be $removed. If so, it prints a line that names the kind of file, and perhaps a
	// second one with what to do before a restart.
	SkippedByReload string

	// Stamp is a file that the program writes whenever it loads its configuration. Worker is the name of the processes that it replaces
	// then. Either reveals a reload that did not go through systemd.
	Stamp  string
	Worker string
	// ErrorLog is the file in which the program reports why it exits, if the journal does not get that. Only root may write its directory.
	ErrorLog string
	// HasTables is set if the configuration names lookup tables that must be compiled.
	HasTables bool
}

// Readers returns the services to whose configuration a clean absolute path can belong, whether or not they are installed.
func Readers(file string) []Service {
	var found []Service
	rows := All()
	for i := range rows {
		row := &rows[i] // it is too large to copy each
		mayRead := row.Instances != "" && matches(row.Instances, file) || matchesAny(row.Paths, file)
		if !mayRead {
			continue
		}
		s, ok := row.instanceAt(file)
		if ok && s.Covers(file) {
			found = append(found, s)
		}
	}
	return found
}

// OfUnit returns the services that run in a unit. Rows with instances are among them only if the host has such an instance.
func OfUnit(files Files, unit string) []Service {
	return slices.DeleteFunc(instances(files), func(s Service) bool { return !s.RunsIn(unit) })
}

// Installed returns the services that a host has.
func Installed(files Files) []Service {
	return slices.DeleteFunc(instances(files), func(s Service) bool { return len(files.Glob(s.Program)) == 0 })
}

func instances(files Files) []Service {
	var found []Service
	for _, row := range All() {
		if row.Instances == "" {
			found = append(found, row)
			continue
		}
		for _, dir := range files.Glob(row.Instances) {
			if s, ok := row.instanceAt(dir); ok {
				found = append(found, s)
			}
		}
	}
	return found
}

// Units returns Unit and its aliases.
func (s Service) Units() []string {
	if s.Unit == "" {
		return nil
	}
	return append([]string{s.Unit}, s.Aliases...)
}

// RunsIn reports whether a restart of a unit restarts the service.
func (s Service) RunsIn(unit string) bool {
	return slices.Contains(s.Units(), unit)
}

// Covers reports whether a path can belong to the configuration.
func (s Service) Covers(file string) bool {
	return matchesAny(s.Paths, file)
}

// LoadOf returns what makes the service use a change of a file that it reads.
func (s Service) LoadOf(file string) Load {
	switch {
	case s.Unit == "" || matchesAny(s.Unloaded, file):
		return AtEachUse
	case matchesAny(s.RestartPaths, file):
		return Restart
	}
	return s.Load
}

// LeastLoadOf is LoadOf, but a reload if the apply itself finds the settings that need more.
func (s Service) LeastLoadOf(file string) Load {
	load := s.LoadOf(file)
	if load == Restart && s.StartSettings != "" {
		return s.Load
	}
	return load
}

// instanceAt returns the instance to whose directory a path belongs. A row without instances is its own.
func (s Service) instanceAt(file string) (Service, bool) {
	if s.Instances == "" {
		return s, true
	}
	if !matches(s.Instances, file) {
		return Service{}, false
	}
	var pairs []string
	names := strings.Split(file, "/")
	for i, part := range strings.Split(s.Instances, "/") {
		if part != "*" {
			continue
		}
		if !isPlainName(names[i]) {
			return Service{}, false
		}
		pairs = append(pairs, "{"+strconv.Itoa(len(pairs)/2+1)+"}", names[i])
	}
	replacer := strings.NewReplacer(pairs...)
	for _, text := range []*string{&s.Name, &s.Package, &s.Program, &s.Unit, &s.Directory, &s.Test, &s.Trial, &s.StartSettings, &s.Stamp} {
		*text = replacer.Replace(*text)
	}
	for _, list := range []*[]string{&s.Aliases, &s.RestartPaths, &s.Paths, &s.Unloaded, &s.Main} {
		*list = slices.Clone(*list)
		for i, text := range *list {
			(*list)[i] = replacer.Replace(text)
		}
	}
	return s, true
}

// isPlainName reports whether a name means nothing to a shell or in a pattern.
func isPlainName(name string) bool {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	return name != "" && strings.Trim(name, plain) == ""
}

func matchesAny(patterns []string, file string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool { return matches(pattern, file) })
}

// matches reports whether a pattern matches a path or one of its parents.
func matches(pattern, file string) bool {
	if !hasFixedPrefix(pattern, file) {
		return false
	}
	for ; len(file) > 1; file = path.Dir(file) {
		if ok, _ := path.Match(pattern, file); ok {
			return true
		}
	}
	return false
}

// hasFixedPrefix reports whether a path begins with the part of a pattern before its first wildcard. Most paths belong to no service,
// and this shows it after a few bytes.
func hasFixedPrefix(pattern, file string) bool {
	for i := range len(pattern) {
		switch c := pattern[i]; {
		case c == '*', c == '?', c == '[', c == '\\':
			return true
		case i == len(file), c != file[i]:
			return false
		}
	}
	return true
}
