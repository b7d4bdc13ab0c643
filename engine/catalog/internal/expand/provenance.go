package expand

import (
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/reverse"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// Provenance describes where a field of a rendered resource comes from. It is empty for a field that the role writes out or omits.
type Provenance struct {
	// Value is set if the field is one value of the role, or a part of one.
	Value *reverse.Value
	// Text is set for a text with placeholders and for a template. Template is the path of the latter.
	Text     *reverse.Text
	Template string
	// IsComputed is set if the field is made in another way, such as from a fact of the host.
	IsComputed bool
}

// Origins traces the resources of a role on one host. Its methods take the index of a resource in
// the rendered manifest. It is not safe for concurrent use.
type Origins struct {
	r         *renderer
	resources []origins
}

// origins are the item of one resource, and the entry of the loop around it.
type origins struct {
	resource *expr
	in       *entry
}

// Origins returns the origins of the resources that Render returns.
func (ro *Role) Origins(q Request) *Origins {
	o := &Origins{r: ro.renderer(q)}
	if !o.r.enter(q) {
		return o
	}

	o.r.data = native(o.r.values)
	o.r.visit = func(it *item, in *entry) { o.resources = append(o.resources, origins{it.resource, in}) }
	o.r.items(ro.items, nil)
	return o
}

// Provenance returns where the field at a path of a resource comes from.
func (o *Origins) Provenance(index int, path []string) Provenance {
	if index >= len(o.resources) {
		return Provenance{IsComputed: true}
	}
	r := *o.r // each field has the limits and the problems for itself
	return r.provenance(o.resources[index].resource, o.resources[index].in, path)
}

// Inputs returns the paths of the values that the fields of a resource may read, and the files of
// its templates.
func (o *Origins) Inputs(index int) (values [][]string, templates []string) {
	if index >= len(o.resources) {
		return nil, nil
	}

	in := o.resources[index].in
	var visit func(e *expr)
	visit = func(e *expr) {
		for _, ref := range e.text.refs {
			if d, _ := o.r.find(ref, in); ref.scope == scopeValue || ref.scope == scopeEach {
				values = append(values, d.valuePath())
			}
		}
		if e.template != nil {
			values = append(values, e.template.valuesRead(in)...)
			templates = append(templates, e.template.file)
		}
		for _, child := range e.children {
			visit(child)
		}
	}
	visit(o.resources[index].resource)
	return values, templates
}

// valuePath returns the path of a datum among the values. For any other datum it is empty, which
// stands for all values, because a for_each that the role lists itself can have placeholders.
func (d datum) valuePath() []string {
	if len(d.path) == 0 || d.path[0] != "values" {
		return nil
	}
	return d.path[1:]
}

var valuesMention = lazy.Regexp(`\bvalues\b(?:\.\w+)*`)

// valuesRead returns the paths of the values that a template may read in an entry of a loop.
func (t *tmpl) valuesRead(in *entry) (paths [][]string) {
	for _, name := range valuesMention().FindAllString(t.source, -1) {
		paths = append(paths, strings.Split(name, ".")[1:])
	}
	for ; in != nil; in = in.parent {
		paths = append(paths, in.value.valuePath())
		if !strings.Contains(t.source, "parent") {
			break
		}
	}
	return paths
}

func (r *renderer) provenance(e *expr, in *entry, path []string) Provenance {
	for len(path) > 0 && !e.whole {
		i := slices.IndexFunc(e.node.Fields, func(f document.Field) bool { return f.Name == path[0] })
		if i < 0 {
			return Provenance{}
		}
		e, path = e.children[i], path[1:]
	}
	switch {
	case e.whole && e.text.refs[0].isKey():
		return Provenance{IsComputed: true}
	case e.whole:
		d, _ := r.find(e.text.refs[0], in)
		for _, name := range path {
			d = d.below(name, d.Get(name))
		}
		value := r.settable(d)
		return Provenance{Value: value, IsComputed: value == nil}
	case e.template != nil:
		text := r.traceTemplate(e, in)
		if text != nil && r.values != nil {
			text.Lists = r.listsRead(e, in)
		}
		return Provenance{Text: text, Template: e.template.file, IsComputed: text == nil}
	case len(e.text.refs) > 0:
		return Provenance{Text: r.traceText(e, in)}
	}
	return Provenance{IsComputed: e.dynamic}
}

// isKey reports whether a reference yields the key of a loop's entry, which is not a value.
func (r *ref) isKey() bool { return r.scope == scopeEach && r.path[0] == "key" }

// settable returns a datum as a value that the host can set. It returns nil if it is not among the
// role's values, or if setting it would replace a reference.
func (r *renderer) settable(d datum) *reverse.Value {
	if len(d.path) < 2 || d.path[0] != "values" {
		return nil
	}
	value := &reverse.Value{Path: d.path[1:], Kind: schema.String}
	if d.Node != nil {
		value.Kind = d.Kind
		value.IsBlock = strings.Contains(d.Text, "\n")
	}
	n := r.values
	for i, name := range value.Path {
		if n != nil && n.Kind == schema.List {
			value.List, value.ListPath = n, value.Path[:i]
			break
		}
		n = n.Get(name)
		if n != nil && n.Written != nil {
			return nil
		}
	}
	if set, isSet := r.settings.At(value.ListPath); isSet && value.List != nil {
		value.List = set.Node // without the defaults of its entries
	}
	return value
}

// traceText renders a string with placeholders.
func (r *renderer) traceText(e *expr, in *entry) *reverse.Text {
	source := e.node.Text
	parsed, _ := parseText(source) // the compiler has checked it; e.text has marks for secrets
	traced := &reverse.Text{Source: source, Escape: escapeText}
	at := 0
	for i, literal := range parsed.literals {
		if i == len(e.text.refs) {
			traced.Spans = append(traced.Spans, reverse.Span{Text: literal, From: at, To: len(source), Literal: true})
			break
		}
		from := min(len(source), at+len(escapeText("", literal, "${")))
		to := from + strings.IndexByte(source[from:], '}') + 1
		traced.Spans = append(traced.Spans, reverse.Span{Text: literal, From: at, To: from, Literal: true})

		ref, before := e.text.refs[i], traced.String()
		d := r.lookup(ref, in, e.node)
		span := reverse.Span{Text: r.asText(e, ref, d, before), From: from, To: to}
		if ref.filter != filterSlug && !ref.isKey() {
			span.Value = printedAs(r.settable(d), ref.filter, e.lead+before)
		}
		traced.Spans = append(traced.Spans, span)
		at = to
	}
	return traced
}

// printedAs notes how a value, which may be nil, is printed after some text.
func printedAs(value *reverse.Value, filter, before string) *reverse.Value {
	if value == nil {
		return nil
	}
	line := before[strings.LastIndexByte(before, '\n')+1:]
	beginsLine := strings.TrimSpace(line) == ""
	value.Filter, value.Before = filter, before
	value.IsBlock = value.IsBlock || filter == placeholder.Raw && beginsLine
	return value
}
