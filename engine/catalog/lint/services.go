package lint

import (
	"path"
	"slices"

	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/unitinput"
	"gyrum.ai/internal/services"
)

// addInputs returns the text of a role in which each unit of a known service lists the role's files that the service loads. It leaves a
// role with values alone, because its resources can differ from host to host.
func (l *linter) addInputs(file string, raw []byte) []byte {
	name := tree.Stem(path.Base(file))
	if path.Dir(file) != tree.RolesDir || l.catalog.TakesValues(name) {
		return raw
	}
	role := l.catalog.Role(name)
	if role == nil || !role.Complete {
		return raw
	}
	var all []*declared
	for i := range role.Resources {
		all = append(all, decode(&role.Resources[i]))
	}
	for _, unit := range all {
		if !unit.traits.OwnsA(drift.Unit) || unit.State == "stopped" || unit.Enables("masked") {
			continue
		}
		for _, d := range all {
			field := missingInput(unit, d, all)
			if field != "" && !l.declaredElsewhere(name, unit.ID) {
				raw = unitinput.Add(raw, unitinput.Input{Unit: unit.ID, Field: field, ID: d.ID})
			}
		}
	}
	return raw
}

// missingInput returns the field in which a unit should list a resource, or "" if it need not.
func missingInput(unit, d *declared, all []*declared) string {
	if d.Path == "" || d.traits.OwnsA(drift.Directory) || named(unit.inputs(), d.ID) {
		return ""
	}
	if slices.ContainsFunc(all, func(command *declared) bool { return named(command.RunOn, d.ID) }) {
		return ""
	}
	file := path.Clean(d.Path)
	for _, s := range services.Readers(file) {
		if s.RunsIn(unit.Name) {
			return s.LoadOf(file).Field()
		}
	}
	return ""
}

// declaredElsewhere reports whether another role declares a resource too. The two declarations must then stay equal.
func (l *linter) declaredElsewhere(role, id string) bool {
	return slices.ContainsFunc(l.catalog.RoleNames(), func(name string) bool {
		other := l.catalog.Role(name)
		return name != role && other != nil && slices.ContainsFunc(other.Resources, func(r drift.Resource) bool { return r.ID == id })
	})
}
