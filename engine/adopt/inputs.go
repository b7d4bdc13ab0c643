package adopt

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/subpath"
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
		for _, x := range r.Resources {
			f := &file{path: x.path(), of: p.m.ownerOf(x.path())}
			ofPackage := u.of != nil && subpath.Within(f.path, "/etc") && p.m.configures(f, p.m.asked(u.of))
			named := u.local() && (slices.Contains(p.m.mentions(u), f.path) || subpath.Within(f.path, "/etc/"+r.Name))
			belongs := res.Role == r.Name && len(patterns([]Resource{x}, u)) > 0 && (ofPackage || named || unattached().MatchString(f.path))
			isParent := hasInstance(u, slices.Collect(maps.Values(p.m.units)))
			if belongs || x.isFile() && u.loads(f.path) && !isParent {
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

// withInput returns a manifest whose unit reacts to a file. It is unchanged if the unit does, or is not written in a simple way.
func withInput(raw []byte, in input) []byte {
	unit, listed := findUnit(raw, in)
	if unit == nil || listed || len(in.unit.SharedWith) > 0 { // the declarations of several roles must be equal
		return raw
	}
	id := strconv.Quote(in.id)
	at, text := unit.Content[len(unit.Content)-2], in.field+": ["+id+"]" // before the last field
	flow, prefix := unit.Style&yaml.FlowStyle != 0, ""
	for i := 0; i < len(unit.Content); i += 2 {
		if list := unit.Content[i+1]; unit.Content[i].Value == in.field && len(list.Content) > 0 {
			at, text, flow, prefix = list.Content[0], id, list.Style&yaml.FlowStyle != 0, "- "
		}
	}
	lines := strings.SplitAfter(string(raw), "\n")
	if at.Line > len(lines) || at.Column > len([]rune(lines[at.Line-1])) || at.Column <= len(prefix) && !flow {
		return raw
	}
	if flow {
		text += ", "
	} else {
		text += "\n" + strings.Repeat(" ", at.Column-1-len(prefix)) + prefix
	}
	line := []rune(lines[at.Line-1])
	lines[at.Line-1] = string(line[:at.Column-1]) + text + string(line[at.Column-1:])
	changed := []byte(strings.Join(lines, ""))
	if _, listed := findUnit(changed, in); !listed {
		return raw
	}
	return changed
}

// findUnit returns the item of a manifest that declares the unit of an input, and whether one of its lists matches the file.
func findUnit(raw []byte, in input) (unit *yaml.Node, listed bool) {
	var manifest struct{ Resources []yaml.Node }
	_ = yaml.Unmarshal(raw, &manifest) // an invalid one has no unit
	for _, item := range manifest.Resources {
		var fields struct {
			Type, Name string
			Restart    []string `yaml:"restart_on"`
			Reload     []string `yaml:"reload_on"`
		}
		if item.Kind == yaml.MappingNode && item.Decode(&fields) == nil && fields.Type+":"+fields.Name == in.unit.ID {
			return &item, slices.ContainsFunc(append(fields.Restart, fields.Reload...), func(id string) bool { return catalog.Meets(catalog.Pattern(id), in.id) })
		}
	}
	return nil, false
}
