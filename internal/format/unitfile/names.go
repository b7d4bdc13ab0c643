package unitfile

import (
	"path"
	"slices"
	"strings"
)

// directories is the search path for system units. A file in an earlier directory wins.
var directories = []string{
	"/etc/systemd/system.control", "/run/systemd/system.control", "/run/systemd/transient", "/run/systemd/generator.early",
	"/etc/systemd/system", "/etc/systemd/system.attached", "/run/systemd/system", "/run/systemd/system.attached",
	"/run/systemd/generator", "/usr/local/lib/systemd/system", "/usr" + packaged, packaged, "/run/systemd/generator.late",
}

// packaged is the directory of the units that packages bring, under the name that it has without a merged /usr.
const packaged = "/lib/systemd/system"

// Directories returns the directories in which systemd looks for units, the strongest first.
func Directories() []string { return slices.Clone(directories) }

// name is the name of a unit, in its parts: prefix@instance.type.
type name struct {
	prefix, instance string
	// suffix is the type, with its dot.
	suffix string
	hasAt  bool
}

func parseName(unit string) name {
	n := name{suffix: path.Ext(unit)}
	n.prefix, n.instance, n.hasAt = strings.Cut(strings.TrimSuffix(unit, n.suffix), "@")
	return n
}

func (n name) String() string {
	if n.hasAt {
		return n.prefix + "@" + n.instance + n.suffix
	}
	return n.prefix + n.suffix
}

func (n name) isTemplate() bool { return n.hasAt && n.instance == "" }

// withInstance returns an instance of a template. Any other name stays as it is.
func withInstance(unit, instance string) string {
	n := parseName(unit)
	if n.isTemplate() {
		n.instance = instance
	}
	return n.String()
}

// withoutInstance returns the template of an instance. Any other name stays as it is.
func withoutInstance(unit string) string {
	n := parseName(unit)
	n.instance = ""
	return n.String()
}

// FileNames returns the names that a unit's file can have: its own, and then that of its template.
func FileNames(unit string) []string {
	return slices.Compact([]string{unit, withoutInstance(unit)})
}

// DropInNames returns the names whose drop-ins systemd reads for a unit, the strongest first: those of its files, the prefixes of its name
// that end in a dash, and its type.
func DropInNames(unit string) []string { return append(specificNames(unit), typeOf(unit)) }

func typeOf(unit string) string { return strings.TrimPrefix(path.Ext(unit), ".") }

// specificNames returns DropInNames without the type.
func specificNames(unit string) []string {
	n := parseName(unit)
	names := FileNames(unit)
	var ofInstances []string
	for i := len(n.prefix) - 1; i > 0; i-- {
		if n.prefix[i] != '-' {
			continue
		}
		shorter := n
		shorter.prefix = n.prefix[:i+1]
		names = append(names, shorter.prefix+n.suffix)
		if n.instance != "" {
			ofInstances = append(ofInstances, FileNames(shorter.String())...)
		}
	}
	return append(names, ofInstances...)
}

// DropInDirectories returns the directories with drop-ins for a unit and its aliases. Of two drop-ins with one file name, that in the
// earlier directory wins. So a drop-in for the whole type loses to any other, even to that of a package.
func DropInDirectories(unit string, aliases ...string) (all []string) {
	groups := [][]string{specificNames(unit)}
	for _, alias := range aliases {
		groups = append(groups, specificNames(alias))
	}
	groups = append(groups, []string{typeOf(unit)})
	for _, names := range groups {
		for _, dir := range directories {
			for _, name := range names {
				all = append(all, dir+"/"+name+".d")
			}
		}
	}
	return all
}
