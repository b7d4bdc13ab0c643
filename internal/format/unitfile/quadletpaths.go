package unitfile

import (
	"path"
	"slices"
	"strings"
)

// quadletDirs are searched, with their subdirectories, by Podman's generator (podman-systemd.unit(5)).
var quadletDirs = []string{"/run/containers/systemd", "/etc/containers/systemd", "/usr/share/containers/systemd"}

// quadletSuffixes maps the extension of a quadlet to what Podman appends to the name of its service.
var quadletSuffixes = map[string]string{
	".container": "", ".kube": "", ".volume": "-volume", ".network": "-network", ".pod": "-pod", ".image": "-image", ".build": "-build",
	".artifact": "-artifact",
}

// QuadletDirs returns the directories of the system's quadlets.
func QuadletDirs() []string { return slices.Clone(quadletDirs) }

// Quadlet reports whether a file is in a directory from which Podman generates system units.
func Quadlet(file string) bool {
	return slices.ContainsFunc(quadletDirs, func(dir string) bool {
		below, ok := strings.CutPrefix(file, dir)
		return ok && strings.HasPrefix(below, "/") && !strings.HasPrefix(below, "/users/")
	})
}

// QuadletName reports whether a file is named like a quadlet or its drop-in.
func QuadletName(file string) bool {
	_, ok := quadletDefinition(file)
	return ok
}

// quadletDefinition returns the service that a quadlet or its drop-in defines, unless ServiceName= renames it.
func quadletDefinition(file string) (Definition, bool) {
	name, dropIn := strings.CutSuffix(path.Base(path.Dir(file)), ".d")
	if dropIn = dropIn && path.Ext(file) == ".conf"; !dropIn {
		name = path.Base(file)
	}
	suffix, ok := quadletSuffixes[path.Ext(name)]
	return Definition{strings.TrimSuffix(name, path.Ext(name)) + suffix + ".service", dropIn}, ok
}
