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

// newInputs notes which of the role's files the services that its manifest declares already read.
func (p *proposal) newInputs(r *Role) {
	for _, res := range p.known.Resources {
		u := p.m.units[res.Text("name")]
		if res.Type != "systemd_unit" || u == nil || !u.runs() || !strings.HasSuffix(u.name, ".service") || res.Text("state") != "started" {
			continue
		}
		reading := p.m.readingOf(u)
		for _, x := range r.Resources {
			f := &file{path: x.path(), of: p.m.ownerOf(x.path())}
			ofPackage := u.of != nil && subpath.Within(f.path, "/etc") && p.m.configures(f, p.m.asked(u.of))
			ofProgram := u.local() && subpath.Within(f.path, "/etc/"+r.Name)
			isOwn := res.Role == r.Name && (ofPackage || ofProgram || unattached().MatchString(f.path))
			isParent := hasInstance(u, slices.Collect(maps.Values(p.m.units)))
			if reading.includes(x, isOwn) && !isParent && !slices.Contains(u.environment, f.path) {
				r.inputs = append(r.inputs, input{res, u.fieldFor(f.path), x.ID()})
			}
		}
	}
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
