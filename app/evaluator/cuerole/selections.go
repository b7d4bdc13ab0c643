package cuerole

import (
	"encoding/json"
	"slices"
	"strings"

	"cuelang.org/go/cue"

	"gyrum.ai/engine/catalog/evaluate"
)

// hostsDefinition stands in for #Hosts. hosts is not an open list, which would be empty by default: a selection that is not
// filled in must be an error.
const hostsDefinition = `
#Hosts: {#selection: true, role?: string & !="", labels?: [string]: string, optional?: bool, hosts: _}
`

const selectionHint = "the fields of gyrum.#Hosts are role, labels and optional"

// selectionFields returns the top-level fields that are a #Hosts.
func selectionFields(v cue.Value) (found []cue.Selector) {
	all, err := v.Fields(cue.Hidden(true))
	for err == nil && all.Next() {
		if !all.Selector().IsDefinition() && all.Value().LookupPath(cue.MakePath(cue.Def("selection"))).Exists() {
			found = append(found, all.Selector())
		}
	}
	return found
}

// selections adds what the role selects to a result.
func (r *role) selections(v cue.Value, out *evaluate.Result) {
	for _, field := range selectionFields(v) {
		s := evaluate.Selection{Name: field.String(), Place: r.declaration([]string{strings.Trim(field.String(), `"`)})}
		decode := func(name string, into any) {
			if f := v.LookupPath(cue.MakePath(field, cue.Str(name))); f.Exists() {
				err := f.Validate(cue.Concrete(true))
				if err == nil {
					err = f.Decode(into)
				}
				out.Problems = append(out.Problems, r.explain(err, false)...)
			}
		}
		// A condition that cannot be decided would drop a criterion, and so select too many hosts.
		if err := v.LookupPath(cue.MakePath(field)).Err(); err != nil {
			out.Problems = append(out.Problems, r.explain(err, false)...)
			continue
		}
		for all, err := v.LookupPath(cue.MakePath(field)).Fields(); err == nil && all.Next(); { // embedding the definition admits any field
			if name := all.Selector().String(); !slices.Contains([]string{"role", "labels", "optional", "hosts"}, name) {
				out.Problems = append(out.Problems, evaluate.Problem{Kind: kindUnknown, Message: "the field " + s.Name + "." + name + " does not exist", Hint: selectionHint, Place: s.Place})
			}
		}
		decode("role", &s.Role)
		decode("labels", &s.Labels)
		decode("optional", &s.Optional)
		out.Selections = append(out.Selections, s)
	}
	if len(out.Problems) > 0 {
		out.Selections = nil
	}
}

// withSelected fills in the hosts of each selection.
func withSelected(ctx *cue.Context, v cue.Value, selected []json.RawMessage) cue.Value {
	all := ctx.CompileString("{}")
	for i, field := range selectionFields(v) {
		if i < len(selected) {
			all = all.FillPath(cue.MakePath(field, cue.Str("hosts")), ctx.CompileBytes(selected[i]))
		}
	}
	return v.Unify(all)
}
