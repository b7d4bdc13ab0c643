package discover

import (
	"os"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/tool"
)

// listOverrides lists the entries of dpkg-statoverride that no package adds, however old they are.
func (p *proposal) listOverrides() {
	overrides := (pkgdb.Dpkg{Root: p.m.host.Root}).Overrides()
	if len(overrides) == 0 {
		return
	}

	scripts := p.m.overridingScripts()
	for _, o := range overrides {
		path := p.m.resolved(o.Path)
		if p.m.isAddedByPackage(o, scripts) || p.declares(path) || p.declaresOverride(o) {
			continue
		}
		command := "dpkg-statoverride --update --add"
		for _, word := range []string{o.User, o.Group, o.Mode, o.Path} {
			command += " " + tool.ShellQuote(word)
		}
		r := p.role(roleSystem, systemText)
		r.omit("the mode or owner of "+path, Unsupported, "declare a command that runs "+command)
	}
}

// overridingScripts returns the text of the scripts that may add an override, by package.
func (m *Machine) overridingScripts() map[string]string {
	scripts := map[string]string{}
	for _, script := range pkgdb.Open(m.host.Root).Scripts() {
		raw, _ := os.ReadFile(script.Path) // without it, its overrides are listed
		if text := string(raw); strings.Contains(text, "statoverride") && strings.Contains(text, "--add") {
			scripts[script.Package] += text
		}
	}
	return scripts
}

// isAddedByPackage reports whether a script has the mode of an override, and either names its path or
// belongs to the package of that path, since scripts often put the path together from variables.
func (m *Machine) isAddedByPackage(o pkgdb.Override, scripts map[string]string) bool {
	owner := m.ownerOf(o.Path)
	for name, text := range scripts {
		of := m.packages[name]
		isOfPackage := owner != nil && of != nil && owner.Source == of.Source
		if strings.Contains(text, o.Mode) && (isOfPackage || strings.Contains(text, o.Path)) {
			return true
		}
	}
	return false
}

// declaresOverride reports whether a command of the catalog seems to add an override.
func (p *proposal) declaresOverride(o pkgdb.Override) bool {
	return slices.ContainsFunc(p.known.Resources, func(res drift.Resource) bool {
		script := declares.Script(&res)
		return strings.Contains(script, "dpkg-statoverride") && strings.Contains(script, o.Path)
	})
}
