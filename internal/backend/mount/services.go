package mount

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/subpath"
)

// contentsPrefix begins the name of the input that changes when another file system comes to a mount point.
const contentsPrefix = "mounted:"

// Path returns the mount point of a resource.
func Path(res *drift.Resource) string { return path.Clean(res.Text("path")) }

// Contents returns the name of the input that a service has if it works in a mount point. Unlike the resource itself as an input, it does
// not change with the options.
func Contents(res *drift.Resource) string { return contentsPrefix + Path(res) }

// ContentsFor returns the key under which an apply records that it saw a service work beneath a mount point.
func ContentsFor(res *drift.Resource, service string) string { return Contents(res) + " " + service }

// UnitOfInput returns the mount unit for the name of an input, or "" if the input is no mount.
func UnitOfInput(name string) string {
	for _, prefix := range []string{drift.LiveMount + ":", contentsPrefix} {
		if at, found := strings.CutPrefix(name, prefix); found && path.IsAbs(at) {
			return unitName(path.Clean(at))
		}
	}
	return ""
}

// directoryRoots has the directory to which the value of a setting is relative, see systemd.exec(5).
var directoryRoots = map[string]string{"StateDirectory": "/var/lib", "LogsDirectory": "/var/log", "CacheDirectory": "/var/cache"}

// NamedBy returns those of the mounts in which the unit file or a drop-in of a service names a path. A service that comes before a
// mount at boot does not count.
func NamedBy(r livestate.Host, service string, mounts []*drift.Resource) ([]*drift.Resource, error) {
	settings, err := livestate.DeclaredUnits(r).Find(service).Settings()
	if err != nil {
		return nil, err
	}
	var paths, before []string
	for _, s := range settings.InEffect() {
		switch {
		case s.Key == "DefaultDependencies" && slices.Contains([]string{"no", "false", "off", "0"}, s.Value):
			return nil, nil
		case s.Key == "Before":
			before = append(before, strings.Fields(s.Value)...)
		default:
			paths = append(paths, pathsIn(s)...)
		}
	}
	return slices.DeleteFunc(slices.Clone(mounts), func(res *drift.Resource) bool {
		precedes := slices.Contains(before, unitName(Path(res))) || strings.Contains(declaredOptions(res), "="+service)
		return precedes || !slices.ContainsFunc(paths, func(p string) bool { return subpath.Within(p, Path(res)) })
	}), nil
}

// pathsIn returns the absolute paths that a setting of a service lets it work with.
func pathsIn(s unitfile.Setting) (all []string) {
	if slices.Contains([]string{"Description", "Documentation", "InaccessiblePaths", "ReadOnlyPaths", "NoExecPaths"}, s.Key) {
		return nil
	}
	for _, word := range strings.FieldsFunc(s.Value, func(c rune) bool { return strings.ContainsRune(" \t\"'=:,;<>|&()", c) }) {
		word = strings.TrimLeft(word, "-+!@")
		if root := directoryRoots[s.Key]; root != "" {
			word = root + "/" + word
		}
		if path.IsAbs(word) {
			all = append(all, path.Clean(word))
		}
	}
	return append(all, path.Clean(strings.TrimPrefix(s.Value, "-"))) // a single path can have spaces
}

// servicesBeneath returns the declared services with a process that has its working directory or an open file at or below the mount point.
// After the mount, these still lead to the file system beneath it.
func (c *changer) servicesBeneath() (services []string) {
	var declared []string
	for _, res := range c.w.Resources() {
		if kind, name := res.Owned(); kind == drift.Unit && path.Ext(name) == ".service" {
			declared = append(declared, name)
		}
	}
	if len(declared) == 0 {
		return nil
	}
	// Processes end at any time, so errors are expected here.
	processes, _ := c.w.Glob("/proc/[0-9]*")
	for _, process := range processes {
		cgroup, _ := c.w.ReadSettings(process + "/cgroup")
		parts := strings.FieldsFunc(string(cgroup), func(c rune) bool { return c == '/' || c == '\n' })
		i := slices.IndexFunc(declared, func(name string) bool { return slices.Contains(parts, name) })
		if i < 0 || slices.Contains(services, declared[i]) {
			continue
		}
		links, _ := c.w.Glob(process + "/fd/*")
		for _, link := range append(links, process+"/cwd") {
			if s, _ := c.w.Tree().StatUnchecked(link); subpath.Within(s.Target, c.path) {
				services = append(services, declared[i])
				break
			}
		}
	}
	return services
}
