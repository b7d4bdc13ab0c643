package discover

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/subpath"
)

// input is a file that a declared service reads.
type input struct {
	unit drift.Resource
	// field is restart_on or reload_on.
	field, id string
}

// declaredService is a running service that the catalog declares as started.
type declaredService struct {
	res  drift.Resource
	unit *unit
}

// declaredServices returns those among some resources, unless instances do their work.
func (m *Machine) declaredServices(resources []drift.Resource) (found []declaredService) {
	units := slices.Collect(maps.Values(m.units))
	for _, res := range resources {
		if res.Type != "systemd_unit" || res.Text("state") != "started" {
			continue
		}
		u := m.units[res.Text("name")]
		if u != nil && u.runs() && strings.HasSuffix(u.name, ".service") && !hasInstance(u, units) {
			found = append(found, declaredService{res, u})
		}
	}
	return found
}

// newInputs notes which of the role's files the services that its manifest declares already read.
func (p *proposal) newInputs(r *Role) {
	for _, s := range p.startedServices {
		u := s.unit
		for _, x := range r.Resources {
			isOwn := s.res.Role == r.Name && p.m.isOfService(x.path(), u, r)
			if p.readingOf(u).includes(x, isOwn) && !slices.Contains(u.environment, x.path()) {
				r.inputs = append(r.inputs, input{s.res, u.fieldFor(x.path()), x.ID()})
			}
		}
	}
}

// isOfService reports whether a file in the role of a service belongs to its application.
func (m *Machine) isOfService(path string, u *unit, r *Role) bool {
	f := &file{path: path, of: m.ownerOf(path)}
	ofPackage := u.of != nil && subpath.Within(path, "/etc") && m.configures(f, m.asked(u.of))
	ofProgram := u.local() && subpath.Within(path, "/etc/"+r.Name)
	return ofPackage || ofProgram || unattached().MatchString(path)
}

// listedBy reports whether a unit, whose patterns the catalog has expanded, reacts to the file.
func (in input) listedBy(unit drift.Resource) bool {
	return slices.ContainsFunc([]string{"restart_on", "reload_on"}, func(field string) bool {
		var ids []string
		_ = json.Unmarshal(unit.Field(field), &ids) // it may lack the field
		return slices.Contains(ids, in.id)
	})
}

// Unwatched returns a note for each file of a written role whose change does not reach its service. resources are the host's.
func (r *Role) Unwatched(resources []drift.Resource) (notes []string) {
	for _, in := range r.inputs {
		if !slices.ContainsFunc(resources, func(res drift.Resource) bool { return res.ID == in.unit.ID && in.listedBy(res) }) {
			notes = append(notes, fmt.Sprintf("a change of %s does not reach %s; add a pattern for it to %s in the role %s", in.id, in.unit.Text("name"), in.field, in.unit.Role))
		}
	}
	return notes
}

// addTo lets the unit in a manifest react to the file, and reports whether it does now. It changes nothing if the manifest does not
// declare the unit in a simple way.
func (in input) addTo(manifest *document.Node) (isListed bool) {
	resources := manifest.List("resources")
	at := slices.IndexFunc(resources, func(item *document.Node) bool { return item.Str("type")+":"+item.Str("name") == in.unit.ID })
	if at < 0 {
		return false
	}
	unit := resources[at]
	patterns := document.Texts(slices.Concat(unit.Get("restart_on").AsList(), unit.Get("reload_on").AsList()))
	if slices.ContainsFunc(patterns, func(id string) bool { return catalog.Meets(catalog.Pattern(id), in.id) }) {
		return true
	}
	if len(in.unit.SharedWith) > 0 { // the declarations of several roles must be equal
		return false
	}
	if unit.Get(in.field) == nil {
		unit.SetAfter(unit.Fields[len(unit.Fields)-2].Name, in.field, &document.Node{Kind: schema.List})
	}
	unit.Get(in.field).Insert(0, document.StringNode(in.id))
	return true
}
