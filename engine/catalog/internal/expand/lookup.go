package expand

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/layers"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// This file finds the value of a reference, and the place where that value is written.

// find follows a reference as far as it exists, and returns the rest of its path. The rest is nil if the reference exists.
func (r *renderer) find(ref *ref, in *entry) (d datum, missing []string) {
	d, path := datum{r.values, []string{"values"}}, ref.path
	switch ref.scope {
	case scopeHost:
		d = datum{r.host, []string{scopeHost}}
	case scopeSelection:
		d = datum{r.selected, []string{scopeSelection}}
	case scopeEach:
		for range ref.up {
			in = in.parent
		}
		if d, path = in.value, path[1:]; ref.path[0] == "key" {
			d = in.key
		}
	}
	for i, name := range path {
		n := d.Get(name)
		if n == nil {
			return d, path[i:]
		}
		d = d.below(name, n)
	}
	return d, nil
}

// isUnset reports whether an expression is one placeholder for an optional value that nobody has set.
func (r *renderer) isUnset(e *expr, in *entry) bool {
	if !e.whole {
		return false
	}
	d, _ := r.find(e.text.refs[0], in)
	return d.Node != nil && isUnset(d.Node)
}

// lookup returns what a reference at a node of the role yields. The result is unusable if the renderer has failed.
func (r *renderer) lookup(ref *ref, in *entry, at *document.Node) datum {
	d, missing := r.find(ref, in)
	switch {
	case missing != nil && ref.scope == scopeHost && !d.isValue():
		r.unknown = true
		r.problems = append(r.problems, evaluate.Problem{Kind: document.RuleMissing, Path: append([]string{scopeHost}, ref.path...), Place: r.place(at)})
	case isUnset(d.Node):
		r.unknown = true
		r.wrong(d, at, document.RuleMissing, "the optional value is not set, and a text needs it", "set it, or give the resource a condition with {set: true}")
	case missing != nil && len(d.path) > 0 && d.path[0] == scopeSelection:
		r.wrong(d, at, document.RuleMissing, "it has no "+schema.Printable(missing[0]),
			"write it into that host's record, unless it is a secret, which other hosts cannot read")
	case missing != nil:
		r.unknown = true
		r.wrong(d, at, document.RuleMissing, "it has no field "+schema.Printable(missing[0]),
			"set it, or "+declareDefault)
	case d.Kind == schema.Null:
		r.wrong(d, at, document.RuleMissing, "the value is empty", `give a value, or "" for an empty string`)
	}
	return d
}

// wrong reports a datum that a node of the role cannot use.
func (r *renderer) wrong(d datum, at *document.Node, rule, message, hint string) {
	if r.failed() {
		return
	}
	o := r.origin(d)
	hint = strings.TrimSuffix(fmt.Sprintf("%s:%d uses it; %s", r.role.File, at.Line, hint), "; ")
	r.problems = append(r.problems, evaluate.Problem{Kind: rule, Message: o.name + ": " + message, Hint: hint, Place: o.Place})
}

// origin is where a datum is written, and its name in messages.
type origin struct {
	evaluate.Place
	name string
	// group has the labels of the group that sets it.
	group layers.Where
}

func (r *renderer) origin(d datum) origin {
	o := origin{Place: r.place(d.Node), name: "the entry of for_each"}
	if len(d.path) == 0 {
		return o
	}
	if host, path := r.inShared(d); path != nil {
		o = r.request.Shared(host).by.origin(datum{d.Node, path})
		if d.path[0] == scopeSelection {
			o.name += " of the host " + host
		}
		return o
	}
	if d.path[0] == scopeSelection {
		return r.selectedOrigin(d.path[1:])
	}
	if o.name = d.path[0]; o.name == scopeHost {
		o.File = r.request.HostFile
	} else {
		o.name += "." + r.role.root.Str("role")
		// What a group and the host both set is reported in the first of them, where the mapping begins.
		s, found := r.settings.At(d.path[1:])
		isSet := s.Node != nil && (found || s.Node.Kind == schema.List)
		isStandIn := isSet && found && standsInFor(d.Node, s)
		if isSet && !isStandIn {
			o.File = s.File
			o.group = s.Where
		}
	}
	for _, name := range d.path[1:] {
		if _, err := strconv.Atoi(name); err == nil {
			o.name += "[" + name + "]"
		} else {
			o.name = schema.Join(o.name, name)
		}
	}
	o.Line = cmp.Or(o.Line, 1)
	return o
}

// standsInFor reports whether a scalar is the role's own, which takes the place of a setting that is empty or refused.
func standsInFor(n *document.Node, s *layers.Setting) bool {
	isCollection := n.Kind == schema.Map || n.Kind == schema.List
	isValue := n.Line == s.Node.Line && n.Column == s.Node.Column
	isKey := n.Line == s.Key.Line && n.Column == s.Key.Column
	return !isCollection && !isValue && !isKey
}
