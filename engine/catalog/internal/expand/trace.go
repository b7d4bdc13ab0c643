package expand

import (
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// Traced is a resource with some of its fields, and the values that these are made of.
type Traced struct {
	// Definition is that of the resource's type.
	Definition *schema.Alt
	// At is the place of the resource in its role.
	At evaluate.Place
	// Index is its place in the manifest.
	Index int
	// Fields has the fields by name, without those that the resource does not write.
	Fields map[string]TracedField
	// Unknown is a field that the type does not have, or "".
	Unknown string
}

// TracedField is a field of a resource.
type TracedField struct {
	// Text is empty if a value in the field is missing.
	Text string
	// At is the place of the field's text in the role.
	At evaluate.Place
	// Values has an entry for each placeholder. Whole is set if the field is one placeholder.
	Values []TracedValue
	Whole  bool
}

// TracedValue is a value that a placeholder names.
type TracedValue struct {
	// Name is its key, and Parent identifies the mapping that has this key.
	Name, Parent string
	// At is where the role, a group or the host sets it.
	At evaluate.Place
	// Group has the labels of the group that sets it.
	Group layers.Where
}

// TraceRequest selects the resources and fields to trace, and the host.
type TraceRequest struct {
	// Fields are traced in the resources of the built-in types that have one of the Keys.
	Keys, Fields []string
	Request
}

// definition returns the definition of a type if the request selects it, or else nil.
func (q TraceRequest) definition(typ string) *schema.Alt {
	def := schema.Definitions.Find(typ).Def
	if def == nil || !slices.ContainsFunc(q.Keys, func(key string) bool { return def.Field(key) != nil }) {
		return nil
	}
	return def
}

// Trace returns resources without validating them, so it works while required values are missing. The problems are those that keep
// loops and conditions from being evaluated.
func (ro *Role) Trace(q TraceRequest) ([]Traced, []evaluate.Problem) {
	r := ro.renderer(q.Request)
	r.problems = nil
	if !r.enter(q.Request) {
		return nil, r.problems
	}

	var traced []Traced
	index := -1
	r.visit = func(it *item, in *entry) {
		index++
		def := q.definition(it.node.Str("type"))
		if def == nil {
			return
		}
		t := Traced{Definition: def, At: r.place(it.node), Index: index, Fields: map[string]TracedField{}}
		for i, field := range it.resource.node.Fields {
			if slices.Contains(q.Fields, field.Name) {
				t.Fields[field.Name] = r.trace(it.resource.children[i], in)
			}
		}
		traced = append(traced, t)
	}
	r.items(ro.items, nil)
	return traced, r.problems
}

func (r *renderer) trace(e *expr, in *entry) TracedField {
	field := TracedField{At: r.place(e.node), Whole: e.whole}
	for _, ref := range e.text.refs {
		d, missing := r.find(ref, in)
		if len(ref.path) == 0 || d.Node == nil {
			continue
		}
		last := len(ref.path) - 1
		value := TracedValue{Name: ref.path[last], Parent: ref.scope + ":" + strconv.Itoa(ref.up) + ":" + strings.Join(ref.path[:last], ".")}
		if missing == nil {
			o := r.origin(d)
			value.At = o.Place
			value.Group = o.group
		}
		field.Values = append(field.Values, value)
	}

	n := r.expand(e, in, nil)
	if !r.failed() && n.IsScalar() && n.Kind != schema.Null {
		field.Text = n.Text
	}
	r.problems = nil
	return field
}

// TraceWithoutValues is Trace for the manifest of a role that has no values.
func TraceWithoutValues(file string, root *document.Node, q TraceRequest) []Traced {
	place := func(n *document.Node) evaluate.Place {
		return evaluate.Place{File: file, Line: n.Line, Column: n.Column}
	}
	var traced []Traced
	for index, resource := range root.List("resources") {
		def := q.definition(resource.Str("type"))
		if def == nil {
			continue
		}
		t := Traced{Definition: def, At: place(resource), Index: index, Fields: map[string]TracedField{}}
		for _, f := range resource.Fields {
			if def.Field(f.Name) == nil {
				t.Unknown = f.Name
			}
			if slices.Contains(q.Fields, f.Name) && f.Value.IsScalar() {
				t.Fields[f.Name] = TracedField{Text: f.Value.Text, At: place(f.Value)}
			}
		}
		traced = append(traced, t)
	}
	return traced
}
