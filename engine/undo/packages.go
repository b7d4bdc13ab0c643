package undo

import (
	"cmp"
	"encoding/json"
	"path"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/lazy"
)

// packaged is what Debian packages have to do with some things.
type packaged struct {
	// owners has the packages of files and directories, which are named by merged. dpkg does not bring a configuration file back that somebody removes.
	owners map[string]string
	// units has the unit files of packages.
	units map[string][]string
	// unknown is why a list could not be read, or nil.
	unknown error
}

// readPackaged asks dpkg's lists of files about some things.
func (f *facts) readPackaged(things []*thing) *packaged {
	p := &packaged{owners: map[string]string{}, units: map[string][]string{}}
	paths, packages := map[string]bool{}, map[string]bool{}
	for _, t := range things {
		if t.Kind.IsPath() {
			paths[merged(f.realPath(t.Name))] = true
		} else if t.Kind == drift.Package {
			packages[pkgdb.BaseName(t.Name)] = true
		}
	}
	if len(paths)+len(packages) == 0 {
		return p
	}

	lists, err := f.glob(pkgdb.FileListPattern("*"))
	p.unknown = err
	for _, list := range lists {
		name := pkgdb.BaseName(strings.TrimSuffix(path.Base(list), ".list"))
		needsUnits := packages[name]
		raw, err := f.read(list)
		p.unknown = cmp.Or(p.unknown, err)

		for line := range strings.Lines(string(raw)) {
			file := strings.TrimSuffix(line, "\n")
			if needsUnits && strings.Contains(file, "/systemd/system/") {
				p.units[name] = append(p.units[name], file)
			}
			if file = merged(file); paths[file] {
				p.owners[file] = name
			}
		}
	}
	return p
}

// makersOf returns the packages that have made some paths, although dpkg does not list these: ucf
// manages them, or a script of the package names them.
func (f *facts) makersOf(things []*thing) (makers map[*thing]string, unread error) {
	byPath := map[string]*thing{}
	for _, t := range things {
		if t.Kind.IsPath() {
			byPath[t.Name], byPath[t.key()] = t, t
		}
	}
	if len(byPath) == 0 {
		return nil, nil
	}

	makers = map[*thing]string{}
	note := func(pkg, text string) {
		for _, name := range pathInScript().FindAllString(text, -1) {
			if t := byPath[path.Clean(name)]; t != nil {
				makers[t] = pkgdb.BaseName(pkg)
			}
		}
	}
	for _, script := range f.packageScripts() {
		text, err := f.read(script.Path)
		unread = cmp.Or(unread, err)
		note(script.Package, string(text))
	}

	registry, err := f.read("/var/lib/ucf/registry")
	for line := range strings.Lines(string(registry)) {
		if words := strings.Fields(line); len(words) == 2 {
			note(words[0], words[1])
		}
	}
	return makers, cmp.Or(unread, err)
}

var pathInScript = lazy.Regexp(`/[\w./+@-]+`)

// merged returns one name for a path below /lib and the same below /usr/lib. dpkg can know either.
func merged(file string) string { return strings.TrimPrefix(file, "/usr") }

// changedAfter reports whether dpkg did one of these to a package after a time: install, upgrade, remove.
func (f *facts) changedAfter(name string, after time.Time, actions ...string) bool {
	return slices.ContainsFunc(f.packageHistory(), func(e pkgdb.Event) bool {
		return e.Package == pkgdb.BaseName(name) && slices.Contains(actions, e.Action) && e.At.After(after)
	})
}

// withAddOns adds to some things the packages that apt installed for one of them, and that depend on it in turn. apt cannot remove it alone.
func (f *facts) withAddOns(things []*thing) ([]*thing, error) {
	going := map[string]bool{}
	for _, t := range things {
		if t.Kind == drift.Package {
			going[pkgdb.BaseName(t.Name)] = true
		}
	}
	if len(going) == 0 {
		return things, nil
	}
	installed, err := f.installedPackages()
	if err != nil {
		return nil, err
	}
	things = slices.Clone(things)
	nothing := json.RawMessage("{}")
	for _, p := range installed {
		if !going[p.Name] {
			continue
		}
		brought := slices.Concat(p.Depends, slices.Concat(p.Recommends...))
		for _, other := range installed {
			isAddOn := other.Automatic && slices.Contains(brought, other.Name) && slices.Contains(other.Depends, p.Name)
			if !isAddOn || going[other.Name] {
				continue
			}
			addOn := &thing{on: f, Changed: host.Changed{Kind: drift.Package, Name: other.Name, Observed: nothing, Declared: nothing},
				strategy: drift.Restore, at: time.Now()}
			things = append(things, addOn)
		}
	}
	return things, nil
}
