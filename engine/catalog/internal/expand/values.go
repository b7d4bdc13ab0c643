package expand

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
)

// anyName is the key under which a mapping declares all entries that it does not name.
const anyName = "*"

// decl declares a value by its default. An empty default means that the value is required and has any type.
type decl struct {
	*document.Node
	names  []string // of fields, as written
	fields map[string]*decl
	// other declares the entries that fields does not have. It is nil if there can be none.
	other *decl
	// item declares the entries of a list. It is nil if the role has no constraints for them.
	item *decl
	// loose is set if the role does not declare the value itself, so that it can also be empty.
	loose bool
	// noDefault is set if the default is ~. Node then has only the type that the constraints give the value.
	noDefault bool
	// derived is the default if it refers to the host or selects others. noDefault is then set too.
	derived *document.Node
	// optional is set if the value may be left out or be empty.
	optional bool
	// restricts is set for a list that allows more without an entry, so that it must not become empty by accident.
	restricts   bool
	constraints []*constraint
	// isLabel is set for the label of a host, which is always a text.
	isLabel bool
	// sharedBy is set for the values of the base role. It is the scope through which they are read.
	sharedBy string
}

// anything stands for a value of which the role declares nothing.
var anything = &decl{Node: &document.Node{Kind: schema.Null}, loose: true, noDefault: true}

func ofKind(kind schema.Kind) *decl { return &decl{Node: &document.Node{Kind: kind}} }

// field returns the declaration of a mapping's entry, or nil if it cannot have one by that name.
func (d *decl) field(name string) *decl {
	if d.Kind == schema.Null {
		return anything
	}
	return cmp.Or(d.fields[name], d.other)
}

// accepts reports whether a value of a kind can replace the default.
func (d *decl) accepts(kind schema.Kind) bool {
	return d.loose || kind != schema.Null && (d.Kind == schema.Null || d.Kind == kind || d.Kind == schema.Float && kind == schema.Int)
}

// rule describes what the role wants for a value.
func (d *decl) rule() string {
	var rules []string
	for _, c := range d.constraints {
		if text := c.describe(d.Kind); text != "" {
			rules = append(rules, text)
		}
	}
	switch {
	case len(rules) > 0:
		return strings.Join(rules, ", and ")
	case d.Kind == schema.Null:
		return "a value from the host or a group"
	}
	return d.Kind.Wanted()
}

// leftOut reports whether the value is unset on a host that does not set it.
func (d *decl) leftOut() bool { return d.noDefault && d.optional }

// declare reads a default. A mapping inherits the declarations of base, the entry "*" beside it.
func (c *compiler) declare(n *document.Node, base *decl, at, name string) *decl {
	d := &decl{Node: n, noDefault: n.Kind == schema.Null}
	if n.Kind != schema.Map || isAddresses(n) && at != "values" {
		if n.Kind != schema.Null {
			c.checkDefault(n, at)
			validate.ValueSecrets(c.Report, n, at, name)
		}
		if FindAddresses(n) != nil {
			return c.derived(c.defaultAddresses(n, at), at)
		}
		if c.name != baseRole && RefersToHost(n) {
			return c.derived(n, at)
		}
		return d
	}
	d.fields = map[string]*decl{}
	if base != nil && base.Kind == schema.Map {
		d.names, d.other = slices.Clone(base.names), base.other
		maps.Copy(d.fields, base.fields)
	} else if len(n.Fields) == 0 && at != "values" {
		d.other = anything
	}
	if other := n.Get(anyName); other != nil {
		d.other = c.declare(other, nil, at+"."+anyName, name)
	}
	if ref := n.Get("secret_ref"); len(n.Fields) == 1 && ref != nil {
		if ref.Kind != schema.Null {
			validate.ValueSecrets(c.Report, n, at, name)
		}
		d.names, d.fields = []string{"secret_ref"}, map[string]*decl{"secret_ref": {Node: ref, noDefault: ref.Kind == schema.Null}}
		return d
	}
	for _, f := range n.Fields {
		if f.Name == anyName {
			continue
		}
		if d.fields[f.Name] == nil {
			d.names = append(d.names, f.Name)
		}
		d.fields[f.Name] = c.declare(f.Value, d.field(f.Name), schema.Join(at, f.Name), f.Name)
	}
	return d
}

func (c *compiler) checkDefault(n *document.Node, at string) {
	each(n, func(n *document.Node) {
		if message, hint := unusable(n); message != "" {
			c.At(n, document.RuleValue, at, message, hint)
		}
	})
	Unexpanded(c.name, n, func(n *document.Node, message, hint string) {
		c.At(n, document.RuleValue, at, message, hint)
	})
	c.role.slips = append(c.role.slips, malformedReferences(c.File, n, c.role.base)...)
}

// each calls do for a node and everything in it.
func each(n *document.Node, do func(*document.Node)) {
	do(n)
	for _, item := range n.Items {
		each(item, do)
	}
	for _, f := range n.Fields {
		each(f.Value, do)
	}
}

// unusable returns why a node cannot be a part of a value, if it cannot.
func unusable(n *document.Node) (message, hint string) {
	if strings.Contains(n.Text, "\x00") || slices.ContainsFunc(n.Fields, func(f document.Field) bool { return strings.Contains(f.Name, "\x00") }) {
		return "a value cannot contain NUL", "put such data into a file, and name it with source"
	}
	if truth, _ := document.Boolean(n.Text); n.Switch && n.Kind == schema.String { // a template would take the text no for true
		return n.Text + " could be a boolean or a text", fmt.Sprintf("write %t, or %q", truth, n.Text)
	}
	return layers.Misread(n)
}

func byName(a, b document.Field) int { return strings.Compare(a.Name, b.Name) }

// positioned returns the default, or nil if the role has none in its file.
func (d *decl) positioned() *document.Node {
	if d.Line == 0 {
		return nil
	}
	return d.Node
}

// Defaults lists the values that the role declares and those that a setting adds, each with its default and its rule.
func (ro *Role) Defaults(s *layers.Setting) (out []evaluate.Setting) {
	var list func(d *decl, s *layers.Setting, path []string, at *document.Node)
	list = func(d *decl, s *layers.Setting, path []string, at *document.Node) {
		names, at := slices.Clone(d.names), cmp.Or(d.positioned(), at)
		for entry := range s.Entries() {
			if name := entry.Key.Name; d.fields[name] == nil && d.field(name) != nil {
				names = append(names, name)
			}
		}
		isSingle := s.Node != nil && s.Node.Kind != schema.Map
		if isSingle || s.Node == nil && d.noDefault {
			names = nil
		}
		for _, name := range names {
			list(d.field(name), cmp.Or(s.Get(name), &layers.Setting{}), append(slices.Clone(path), name), at)
		}
		if len(names) > 0 || len(path) == 0 {
			return
		}
		v := evaluate.Setting{Path: path, Place: evaluate.Place{File: ro.File, Line: at.Line, Column: at.Column}}
		if d != anything {
			v.Rule = d.rule()
		}
		switch {
		case d.derived != nil:
			v.Value = d.derived.JSON()
		case d.leftOut():
			v.Value = []byte("null")
		case d.noDefault:
		case d.Kind == schema.Map && len(d.names) == 0:
			v.Value = []byte("{}")
		default:
			v.Value = d.JSON()
		}
		out = append(out, v)
	}
	list(ro.values, s, nil, nil)
	return out
}

// plain returns the text of a scalar as CUE would interpolate it.
func plain(n *document.Node) string {
	switch n.Kind {
	case schema.Bool, schema.Int:
		return string(n.JSON())
	}
	return n.Text
}

// native returns a node as the data of a template.
func native(n *document.Node) any {
	switch n.Kind {
	case schema.Null:
		return nil
	case schema.Bool:
		return strings.EqualFold(n.Text, "true")
	case schema.Int:
		if i, err := document.Integer(n.Text); err == nil {
			return i
		}
		return document.BigInteger(n.Text)
	case schema.Float:
		if f, err := strconv.ParseFloat(n.Text, 64); err == nil {
			return f
		}
	case schema.List:
		list := make([]any, len(n.Items))
		for i, item := range n.Items {
			list[i] = native(item)
		}
		return list
	case schema.Map:
		fields := make(map[string]any, len(n.Fields))
		for _, f := range n.Fields {
			fields[f.Name] = native(f.Value)
		}
		return fields
	}
	return n.Text
}
