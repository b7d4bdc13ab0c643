package ansiblerun

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/system/inventory"
)

// declarePackages declares the packages that a step names, and those that it changed other than as dependencies.
func (d *deriver) declarePackages(s *step) {
	var requests []string
	if s.is(packageModules) && !s.Failed {
		requests = s.list("name", "pkg", "package")
	}
	upgrades := s.is(packageModules) && s.arg("upgrade") != "" && !oneOf(s.arg("upgrade"), "no false") || slices.Contains(requests, "*")
	if upgrades || s.is(packageModules) && s.arg("state") == "latest" {
		d.notCompared = append(d.notCompared, s.finding(s.Module, "the roles do not follow later package versions"))
	}
	for _, request := range requests {
		name, _, pinned := strings.Cut(request, "=")
		for _, name := range d.packagesFor(s, strings.TrimRight(name, "<>")) {
			exact := pinned && !strings.Contains(request, ">")
			if d.declarePackage(s, name, exact); !exact && d.upgraded(name) {
				d.refuse(s, "package:"+name, "a role does not upgrade a package; upgrade this machine first, and later with gyrum patch")
			}
		}
	}
	for _, name := range s.Changes.Names(inventory.KindPackage) {
		old, now := s.Changes.Packages[name], d.State.Facts.Packages[name]
		added := !old.Installed() && now.Manual
		removed := old.Installed() && !now.Installed() && d.Initial.Packages[name].Name != ""
		holdChanged := old.Name != "" && now.Name != "" && old.Held != now.Held
		if added || removed || holdChanged {
			if it := d.declarePackage(s, name, false); added && name == aptBindings && len(it.steps) == 1 && !s.is(commandModules) {
				describeAptBindings(it, s)
			}
		} else if upgrades && d.upgraded(name) {
			d.refuse(s, s.Module, "a role does not upgrade the system; upgrade this machine first")
		}
	}
}

// aptBindings is the package that Ansible's apt modules install for their own use.
const aptBindings = "python3-apt"

// describeAptBindings installs them as Ansible did: whether with the recommended packages depends on its version and the module.
func describeAptBindings(it *item, s *step) {
	it.Comment = "Ansible installed this package for its own use; gyrum does not need it."
	added := s.Changes.Names(inventory.KindPackage)
	it.Set("recommends", slices.Contains(added, "iso-codes") || slices.Contains(added, "lsb-release"))
}

func (d *deriver) upgraded(name string) bool {
	old := d.Initial.Packages[name]
	return old.Installed() && old.Version != d.State.Facts.Packages[name].Version
}

// packagesFor resolves a name, which may be a pattern or a virtual package.
func (d *deriver) packagesFor(s *step, request string) (names []string) {
	if request == "*" {
		return nil
	}
	if d.State.Facts.Packages[request].Name != "" || oneOf(s.arg("state"), "absent removed") && !strings.Contains(request, "*") {
		return []string{request}
	}
	for _, name := range keys(d.State.Facts.Packages) {
		if matches, _ := path.Match(request, name); matches || slices.Contains(d.State.Facts.Packages[name].Provides, request) {
			names = append(names, name)
		}
	}
	return names
}

func (d *deriver) declarePackage(s *step, name string, pinned bool) *item {
	it, now := d.declare(s, discover.NewResource("package", "name", name)), d.State.Facts.Packages[name]
	old, changed := s.Changes.Packages[name]
	if changed && old.Status != now.Status {
		it.at = d.place(s)
	}
	if !now.Installed() {
		if it.Set("state", "absent"); s.yes("purge") || now.Name == "" && !s.is(packageModules) {
			it.Set("purge", true)
		}
		return it
	}
	if pinned {
		it.Set("version", now.Version)
	}
	if now.Held || old.Held || s.is("dpkg_selections") {
		it.Set("hold", now.Held)
	}
	if s.no("install_recommends", "install-recommends") || strings.Contains(s.commandLine(), "--no-install-recommends") {
		it.Set("recommends", false)
	} else if s.yes("install_recommends", "install-recommends") {
		it.Set("recommends", true)
	}
	return it
}
