package unitfile

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/util/subpath"

	"gyrum.ai/internal/util/lazy"
)

// This file knows where systemd looks for the files of units, and which file belongs to which unit
// (systemd.unit(5), "Unit File Load Path"):
//
//	unitfile.Defines("/etc/systemd/system/web@.service.d/10.conf", "web@one.service") // true
//
// It looks at names only and never at a host. /lib/systemd/system and /usr/lib/systemd/system are one folder for it: hosts
// have both names, and a manifest may use either.

// unitName is the grammar of systemd.unit(5): a name, an optional instance after @, and a type.
var unitName = lazy.Regexp(`^[a-zA-Z0-9:_.\\-]+(@[a-zA-Z0-9:_.\\@-]*)?\.(service|socket|device|mount|automount|swap|target|path|timer|slice|scope)$`)

// IsUnit reports whether systemd takes a name for that of a unit or a template.
func IsUnit(name string) bool { return len(name) <= 255 && unitName().MatchString(name) }

// folders are all folders in which systemd looks for units. A file in an earlier one wins.
var folders = Directories()

// Folders returns the folders in which systemd looks for units, with both names of the packages' folder.
func Folders() []string { return slices.Clone(folders) }

// Generated reports whether a file is in a folder that systemd writes again on each daemon-reload.
func Generated(file string) bool { return strings.HasPrefix(file, "/run/systemd/generator") }

// Control reports whether a file has settings that somebody made with systemctl set-property. The manager applies them to running units
// at once.
func Control(file string) bool {
	return slices.ContainsFunc(folders[:2], func(dir string) bool { return strings.HasPrefix(file, dir+"/") })
}

// Packaged reports whether a file is where packages put their units.
func Packaged(file string) bool { return path.Dir(clean(file)) == packaged }

// RehearsalDropIn is the name of the drop-ins that only the copy of a machine has.
const RehearsalDropIn = "99-gyrum-rehearsal.conf"

// Local reports whether a drop-in is the administrator's, and not that of a package, a generator or a rehearsal. Container managers
// generate drop-ins for all services in /run/systemd/system.
func Local(dropIn string) bool {
	return !strings.HasPrefix(clean(dropIn), packaged+"/") && !Generated(dropIn) && path.Dir(dropIn) != "/run/systemd/system/service.d" &&
		path.Base(dropIn) != RehearsalDropIn
}

// Holds reports whether systemd reads a file for some unit: as its own file, as a drop-in, or as a link that enables it.
func Holds(file string) bool {
	file = clean(file)
	return slices.ContainsFunc(folders, func(dir string) bool { return subpath.Below(file, dir) })
}

// UnitOf returns the unit whose definition a file is a part of. For a file of a template that is the template. It returns
// nothing for a drop-in of a whole type of units, and for a file that is none, such as a backup or what a killed dpkg left.
func UnitOf(file string) string {
	name := path.Base(file)
	if of, isDropIn := strings.CutSuffix(path.Base(path.Dir(file)), ".d"); isDropIn {
		name = of
	}
	if strings.HasPrefix(name, ".") || !IsUnit(name) {
		return ""
	}
	return name
}

// Definition is a part of what defines units: the unit file of a name, or the drop-ins of a name.
type Definition struct {
	Name   string
	DropIn bool
}

// DefinitionAt returns what a file defines. ok is false when systemd reads no unit from it.
func DefinitionAt(file string) (d Definition, ok bool) {
	if Quadlet(file) {
		return quadletDefinition(file)
	}
	dir, base := path.Split(clean(file))
	dir = path.Clean(dir)
	if slices.Contains(folders, dir) {
		return Definition{Name: base}, true
	}
	parent, folder := path.Split(dir)
	name, isDropIn := strings.CutSuffix(folder, ".d")
	return Definition{name, true}, isDropIn && strings.HasSuffix(base, ".conf") && slices.Contains(folders, path.Clean(parent))
}

// Definitions returns everything that can define a unit: the unit files first, the stronger one before the weaker one.
func Definitions(unit string) []Definition {
	var all []Definition
	for _, name := range FileNames(unit) {
		all = append(all, Definition{Name: name})
	}
	for _, name := range DropInNames(unit) {
		all = append(all, Definition{name, true})
	}
	return all
}

// Defines reports whether a file is a part of the unit's definition: a fragment, or a drop-in of the unit, of its template, of a
// prefix of its name, or of its type.
func Defines(file, unit string) bool {
	d, ok := DefinitionAt(file)
	return ok && slices.Contains(Definitions(unit), d)
}

// Outranked returns the paths that systemd ignores for the unit because it uses the file at the path stands. It
// returns nothing when that file is not in one of systemd's folders or has another name, such as an alias.
func Outranked(unit, stands string) []string {
	dir, base := path.Split(clean(stands))
	names := FileNames(unit)
	name, rank := slices.Index(names, base), slices.Index(folders, path.Clean(dir))
	if name < 0 || rank < 0 {
		return nil
	}
	var paths []string
	for _, folder := range folders[rank+1:] {
		paths = append(paths, path.Join(folder, base))
	}
	// The unit's own file wins over its template wherever they are.
	for _, weaker := range names[name+1:] {
		for _, folder := range folders {
			paths = append(paths, path.Join(folder, weaker))
		}
	}
	return paths
}

// sources are the files of which systemd's generators make units (systemd.generator(7)), the folders with such files, and the folders of
// the generators.
var sources = slices.Concat([]string{"/etc/fstab", "/etc/crypttab", "/etc/veritytab", "/etc/integritytab", "/etc/rc.local", "/etc/init.d"}, quadletDirs, generators)

var generators = []string{
	"/run/systemd/system-generators", "/etc/systemd/system-generators", "/usr/local/lib/systemd/system-generators",
	"/usr/lib/systemd/system-generators", "/lib/systemd/system-generators",
}

// Generators returns the directories in which systemd looks for generators.
func Generators() []string { return slices.Clone(generators) }

// Sources returns the files and folders on which generated units depend.
func Sources() []string { return slices.Clone(sources) }

// IsSource reports whether generated units depend on a file. systemd makes them anew on each daemon-reload.
func IsSource(file string) bool {
	file = clean(file)
	return slices.Contains(sources, file) || slices.Contains(sources, path.Dir(file)) || Quadlet(file)
}

// Generates reports whether systemd may make a unit of a file, as far as the names tell.
func Generates(file, unit string) bool {
	switch file = clean(file); {
	case file == "/etc/fstab":
		return slices.Contains([]string{".mount", ".automount", ".swap"}, path.Ext(unit))
	case file == "/etc/crypttab":
		return strings.HasPrefix(unit, "systemd-cryptsetup@")
	case file == "/etc/veritytab":
		return strings.HasPrefix(unit, "systemd-veritysetup@")
	case file == "/etc/integritytab":
		return strings.HasPrefix(unit, "systemd-integritysetup@")
	case Quadlet(file), slices.Contains(quadletDirs, file):
		_, ok := quadletDefinition(file)
		return ok && path.Ext(unit) == ".service" // ServiceName= can choose any name
	case file == "/etc/rc.local":
		return unit == "rc-local.service"
	case path.Dir(file) == "/etc/init.d":
		return unit == strings.TrimSuffix(path.Base(file), ".sh")+".service"
	}
	return IsSource(file)
}

// clean returns the one spelling of a path that the functions here compare.
func clean(file string) string {
	file = path.Clean(file)
	if strings.HasPrefix(file, "/usr/lib/") {
		return strings.TrimPrefix(file, "/usr")
	}
	return file
}

// RunlevelLinks returns the pattern for the links that start (S) or stop (K) an init script at boot.
func RunlevelLinks(letter, script string) string { return "/etc/rc[S5].d/" + letter + "??" + script }
