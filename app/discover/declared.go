package discover

import (
	"encoding/json"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/subpath"
)

// A survey takes declared packages, files and units like any others, and subtracts them last.
// Otherwise it would miss what follows from them, such as a package's unit or a unit's inputs.

// reconsider makes the proposal take the catalog's resources again.
func (p *proposal) reconsider() {
	p.again = map[string]*drift.Resource{}
	p.trees = plan.Target{Resources: p.known.Resources}.MadePaths()
	for i := range p.known.Resources {
		res := &p.known.Resources[i]
		p.again[res.ID] = res

		kind, path := res.Owned()
		if kind.IsPath() && path != "" {
			p.again[path] = res
		}
		if res.Traits().Render == drift.RenderDownload {
			p.trees = append(p.trees, path)
		}
	}
}

// skips reports whether a resource is declared, and is not taken again.
func (p *proposal) skips(id string) bool { return p.has(id) && p.again[id] == nil }

// skipsPath is skips for a path.
func (p *proposal) skipsPath(path string) bool {
	return p.again[path] == nil && slices.Contains(p.known.Paths, path)
}

// isBroughtByCatalog reports whether a path comes with a declared archive or command.
func (p *proposal) isBroughtByCatalog(path string) bool {
	isAbove := func(top string) bool { return subpath.Within(path, top) }
	return p.again[path] == nil && slices.ContainsFunc(p.trees, isAbove)
}

// isPlaced reports whether a path must not be added to a role, because one has it or it is skipped.
func (p *proposal) isPlaced(path string) bool {
	return p.owner(path) != nil || p.skipsPath(path) || p.isBroughtByCatalog(path)
}

// inputID returns the id by which a unit names a resource. The catalog may have its path in another
// form, such as a download.
func (p *proposal) inputID(x Resource) string {
	res := p.again[x.path()]
	switch {
	case res == nil:
		return x.ID()
	case res.Traits().Shared:
		return "file:" + x.path()
	}
	return res.ID
}

// isSubtracted reports whether a survey has taken a resource that the catalog has in any form.
func (p *proposal) isSubtracted(x Resource) bool {
	if p.again[x.ID()] != nil || p.again[x.path()] != nil {
		return true
	}

	isPlainDirectory := x.Type == "directory" && len(x.Given) == 1
	if p.again == nil || !isPlainDirectory && x.Type != "command" {
		return false
	}
	return slices.ContainsFunc(p.known.Resources, func(res drift.Resource) bool {
		if isPlainDirectory {
			_, path := res.Owned()
			return subpath.Below(path, x.path()) && res.Enables("parents")
		}
		// Someone has written the command for that file under another id.
		var inputs []string
		_ = json.Unmarshal(res.Field("run_on"), &inputs) // it may lack the field
		return slices.ContainsFunc(x.list("run_on"), func(id string) bool { return slices.Contains(inputs, id) })
	})
}

// forgetDeclaredFiles removes a role's notes and omissions about files that the catalog has.
func (p *proposal) forgetDeclaredFiles(r *Role) {
	for _, f := range r.added {
		if p.again[f.path] != nil {
			r.Notes = slices.DeleteFunc(r.Notes, func(note string) bool { return note == f.path+unprovenNote })
			r.Omitted = slices.DeleteFunc(r.Omitted, func(o Omission) bool { return o.What == f.path })
		}
	}
}

// subtract removes the declared resources from the roles, and returns the roles that have others.
func (p *proposal) subtract(all []*Role) []*Role {
	for _, r := range all {
		r.remove(p.isSubtracted)
		r.upToDate = slices.DeleteFunc(r.upToDate, func(id string) bool {
			return !slices.ContainsFunc(r.Resources, func(x Resource) bool { return x.ID() == id })
		})
	}

	for _, r := range all {
		r.Requires = slices.DeleteFunc(r.Requires, func(name string) bool {
			return len(p.roles[name].Resources) == 0 && !p.hasRole(name)
		})
		p.requireDeclarers(r)

		p.newInputs(r)
		r.inputs = slices.DeleteFunc(r.inputs, func(in input) bool { // without a list, the engine finds them
			return in.unit.Field("restart_on") == nil && in.unit.Field("reload_on") == nil
		})
	}
	return slices.DeleteFunc(all, func(r *Role) bool { return len(r.Resources) == 0 })
}

// hasRole reports whether a role of the catalog declares something for the host.
func (p *proposal) hasRole(name string) bool {
	return slices.ContainsFunc(p.known.Resources, func(res drift.Resource) bool {
		return slices.Contains(res.Roles(), name)
	})
}

// requireDeclarers lets a role follow the catalog's roles whose files it names.
func (p *proposal) requireDeclarers(r *Role) {
	for i, x := range r.Resources {
		for _, id := range x.references() {
			res := p.again[id]
			switch {
			case res == nil:
			case res.Role != r.Name && res.Role != catalog.BaseRole:
				r.Requires = sortedSet(append(r.Requires, res.Role))
			case id == "file:"+x.Text("unit_file"): // it is valid only with that role among the requires
				r.Resources[i] = x.Without(func(name string, _ any) bool { return name == "unit_file" })
			}
		}
	}
}
